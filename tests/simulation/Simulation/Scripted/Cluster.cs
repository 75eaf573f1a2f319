using System.Runtime.CompilerServices;
using Failover.Core.Membership;
using Failover.Core.Store;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Scripted;

/// <summary>The scenario did not reach a state that it waits for, so it has checked nothing.</summary>
internal sealed class StuckScenario(string message) : Exception(message);

/// <summary>
/// A simulated formation with one partition, under the control of a scenario. Time passes only in <see cref="Until"/> and
/// <see cref="RunFor"/>, and all checks of a random run stay on. The seed varies only delays and start times.
/// </summary>
internal sealed class Cluster
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private int _writes;

    public Cluster(Scenario setup, Action<string>? log)
    {
        World = new World(setup, log);
        World.Network.Rules = Messages = new MessageRules(World);
    }

    public World World { get; }

    public MessageRules Messages { get; }

    public ScriptedClient Client { get; } = new();

    /// <summary>The newest state that a majority has accepted. The nodes may not know it yet.</summary>
    public FormationState State => World.Register.Newest ?? throw new StuckScenario("there is no formation");

    public View View => State.Views[default];

    public Machine Primary => World.MachineOf(View.Primary.Node);

    /// <summary>The first data node, which starts as the primary.</summary>
    public Machine A => World.Machines[0];

    public Machine B => World.Machines[1];

    public Machine C => World.Machines[2];

    /// <summary>The last node, which has no data and runs the Monitor.</summary>
    public Machine Monitor => World.Machines[World.Scenario.Nodes - 1];

    /// <summary>Starts all nodes, and returns once <see cref="A"/> is the primary and every replica has one write.</summary>
    public void Start(Action<Cluster>? duringBootstrap = null)
    {
        World.Start();
        Until(() => World.Machines.All(m => m.Process is not null));
        World.Monitors.MoveTo(Monitor);
        duringBootstrap?.Invoke(this);
        Until(() => World.Progress.WhatIsWrong() is null);
        Until(() => World.Machines.All(m => m.Process?.State is { Members.Count: > 0 }));
        Until(() => World.Application is not { IsWell: false });
        SwitchOver(A);
        Write();

        // A voter that has just started accepts no failover, which would hide a mistake in the lease rules.
        RunFor(TimeSpan.FromMilliseconds(600));
        Settle();
    }

    /// <summary>Heals everything, then demands progress and runs the final checks of a random run.</summary>
    public void Finish()
    {
        Messages.ReleaseAll();
        World.Finish();
        Write();
    }

    /// <summary>Stops directly after the event that makes the condition true.</summary>
    public void Until(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        if (!World.StepUntil(World.Now + _timeout, condition))
            throw new StuckScenario($"still waiting for {text} after {_timeout.TotalSeconds} s");
    }

    /// <summary>A liveness requirement of the scenario.</summary>
    public void Within(TimeSpan time, string rule, Func<bool> condition)
    {
        if (!World.StepUntil(World.Now + time, condition))
            throw new Violation(rule, $"not within {time.TotalMilliseconds} ms; {World.Progress.WhatIsWrong()}");
    }

    /// <summary>A safety requirement of the scenario.</summary>
    public static void Expect(
        bool condition,
        string rule,
        [CallerArgumentExpression(nameof(condition))] string text = ""
    )
    {
        if (!condition)
            throw new Violation(rule, $"expected {text}");
    }

    public void RunFor(TimeSpan time) => World.RunUntil(World.Now + time);

    /// <summary>Waits until every running node knows the newest state, and every in-sync replica has applied the whole log.</summary>
    public void Settle() =>
        Until(() =>
            World.Machines.All(m => m.Process is null || m.Process.State?.Version == State.Version)
            && View.InSync.All(r => ReplicaOn(World.MachineOf(r.Node))?.Commit == ReplicaOn(Primary)?.Last.Sequence)
        );

    public static Replica? ReplicaOn(Machine node) => node.Process?.ReplicaOf(default)?.Replica;

    public bool IsInSync(Machine node) => View.On(node.Name) is { } replica && replica.Data == node.Logs[0].Data;

    /// <summary>It is the primary of the newest view, and has committed its barrier.</summary>
    public bool Serves(Machine node) =>
        node == Primary && ReplicaOn(node) is { Serves: true } r && r.Epoch == View.Epoch;

    /// <summary>Submits a write without waiting for the reply.</summary>
    public Call BeginWrite(Machine node, Action? replied = null) =>
        Client.Submit(node, new Command.Put("key", $"{++_writes}"), replied);

    /// <summary>Writes at the primary, and waits for the acknowledgement.</summary>
    public void Write()
    {
        Until(() => Serves(Primary));
        var write = BeginWrite(Primary);
        Until(() => write.Succeeded);
    }

    public void Crash(params Machine[] nodes) => Array.ForEach(nodes, World.Processes.Crash);

    /// <summary>Stops the Monitor and crashes its node. The Monitor does not move to another one.</summary>
    public void LoseMonitor()
    {
        World.Monitors.MoveTo(null);
        Crash(Monitor);
    }

    /// <summary>Crashes a standby, and waits until it has left the in-sync set.</summary>
    public void CrashStandby(Machine standby)
    {
        Crash(standby);
        Until(() => View.On(standby.Name) is null);
        Settle();
    }

    public void Restart(params Machine[] nodes)
    {
        Crash(nodes);
        Array.ForEach(nodes, World.Processes.Start);
        if (nodes.Contains(Monitor))
            World.Monitors.MoveTo(Monitor);
    }

    /// <summary>Cuts the node's links in both directions: to the given nodes, or to all.</summary>
    public void Isolate(Machine node, params Machine[] from)
    {
        foreach (var other in from.Length > 0 ? from : World.Machines.Where(m => m != node))
        {
            World.Network.Cut(node, other, true);
            World.Network.Cut(other, node, true);
        }
    }

    public void SwitchOver(Machine to)
    {
        if (Primary == to)
            return;
        Until(() => Serves(Primary) && IsInSync(to));
        Settle();
        Primary.Process!.SwitchOver(default, to.Name);
        Until(() => Serves(to));
    }

    public void UntilMonitorMisses(params Machine[] nodes) =>
        Until(() => nodes.All(node => Monitor.Process!.ReportOf(node.Name) is null));

    /// <summary>Repeats the operator's command until a new epoch is chosen.</summary>
    public void ForceFailover(bool acceptDataLoss)
    {
        var (epoch, end) = (View.Epoch, World.Now + _timeout);
        do Monitor.Process!.Force(default, acceptDataLoss);
        while (
            !World.StepUntil(World.Now + TimeSpan.FromMilliseconds(50), () => View.Epoch > epoch) && World.Now < end
        );
        Until(() => View.Epoch > epoch);
    }

    /// <returns>The outcome, which is null until the proposal ends.</returns>
    public static Func<ProposalOutcome?> Propose(Machine node, Change change)
    {
        ProposalOutcome? outcome = null;
        node.Process!.Propose(change, node.Process.Timeout, ended => outcome = ended);
        return () => outcome;
    }

    public void Commit(Machine node, Change change)
    {
        var outcome = Propose(node, change);
        Until(() => outcome() is ProposalOutcome.Done);
    }
}
