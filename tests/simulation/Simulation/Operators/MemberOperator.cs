using Failover.Monitor.Policy;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Operators;

/// <summary>Operators who add, remove and replace nodes.</summary>
internal sealed class MemberOperator(World world)
{
    /// <summary>A process for each change of the members that an operator has proposed, and that has not ended.</summary>
    private readonly List<Process> _changingMembers = [];

    public bool IsChangingMembers => _changingMembers.Any(p => p.Machine.Process == p);

    /// <summary>The setting that processes start with.</summary>
    public int Copies { get; private set; } = world.Scenario.Copies;

    /// <summary>Its process exits. Half of the time something starts it again.</summary>
    public void Removed(NodeId node)
    {
        var machine = world.MachineOf(node);
        world.After(TimeSpan.FromMilliseconds(world.Random.Between(0, 100)), () =>
        {
            if (world.Register.Newest!.StageOf(node) != MemberStage.Removed)
                return;
            world.Processes.Crash(machine);
            machine.IsSwitchedOff = world.Random.Below(2) == 0;
            world.Processes.Start(machine);
        });
    }

    public string? Administer(Fault fault, Machine machine)
    {
        switch (fault.Kind)
        {
            case FaultKind.AddNode:
                return ChangeMembers(Candidate(), null);
            case FaultKind.RemoveNode:
                return ChangeMembers(null, machine);
            case FaultKind.ReplaceNode:
                return ChangeMembers(Candidate(), machine);
            case FaultKind.RemoveAndAdd:
                if (ChangeMembers(null, machine) is { } whyNotRemoved)
                    return whyNotRemoved;
                world.After(fault.For, () => ChangeMembers(machine, null));
                break;
            case FaultKind.ChangeCopies:
                Copies = world.Random.Pick([0, Math.Max(1, world.Scenario.MinInSync), 2, 3]);
                foreach (var each in world.Machines.Where(m => m.HasData))
                    world.After(fault.For * world.Random.Unit(), () =>
                        world.Processes.CrashThenStart(each, TimeSpan.FromMilliseconds(20), wipe: false)
                    );
                break;
            case FaultKind.ZoneOutage:
                foreach (var each in world.Machines.Where(m => world.ZoneOf(m) == world.ZoneOf(machine)))
                    world.Processes.CrashThenStart(each, fault.For, wipe: false);
                break;
            case FaultKind.Recover:
                return world.Recovery.Recover(machine, fault.For);
            case FaultKind.RecoverStale:
                world.Network.CutThenHeal(machine, FaultKind.CutOff, TimeSpan.FromSeconds(1.2));
                world.After(TimeSpan.FromSeconds(0.6), () =>
                    world.Faults.Administer(fault with { Kind = FaultKind.Switchover }, machine)
                );
                world.After(TimeSpan.FromSeconds(1.1), () =>
                {
                    if (world.Recovery.Recover(machine, fault.For) is { } reason)
                        world.Coverage.Faults.Skip($"{fault.Kind}: {reason}");
                });
                break;
            case FaultKind.StrandedCopy when world.Ledgers[0].NewestView is { InSync.Length: > 1 } view:
                Strand(
                    world.MachineOf(view.Primary.Node),
                    [.. view.InSync.Remove(view.Primary).Select(r => world.MachineOf(r.Node))]
                );
                break;
            case FaultKind.StrandedCopy:
                return "no standby is in sync";
            case FaultKind.RemoveAmidCrashes:
                if (ChangeMembers(null, machine) is { } whyNot)
                    return whyNot;
                for (var left = 1 + world.Random.Below(3); left > 0; left--)
                {
                    var victim = world.Random.Pick([.. world.Others(machine)]);
                    world.After(world.Scenario.MaxDelay * world.Random.Between(0, 40), () =>
                        world.Processes.CrashThenStart(victim, TimeSpan.FromMilliseconds(20), wipe: false)
                    );
                }

                break;
            default:
                return world.Voting.Administer(fault, machine);
        }

        return null;
    }

    public bool Stays(Machine machine) =>
        world.Register.Newest?.Members.GetValueOrDefault(machine.Name)?.Stays ?? !machine.Joins;

    /// <summary>With the checks of the real command, on what one node knows.</summary>
    /// <returns>Null if the change was proposed; otherwise the reason.</returns>
    public string? ChangeMembers(Machine? add, Machine? remove)
    {
        if (add is { IsSwitchedOff: true })
        {
            add.IsSwitchedOff = false;
            world.Processes.Start(add);
        }

        if (add == remove)
            return "there is no node to add";
        if (world.Surviving()?.Process is not { State: { } state } at)
            return "the operator's node has no state";
        var profile = add is null ? null : at.ReportOf(add.Name)?.Profile;
        if (add is not null && profile is null)
            return "the new node is unreachable";

        var change = new Change.ChangeMembers(profile is null ? null : (add!.Name, profile), remove?.Name);
        if (
            change.ApplyTo(state, new ChangeAuthor(default, default)) is not ChangeResult.Next { State: var next }
            || (
                remove is not null
                && new MemberDirectory(next, at.ReportOf).WhyNotRemove(remove.Name, allowFewVoters: true) is not null
            )
        )
            return "the command refuses it";
        _changingMembers.Add(at);
        at.Propose(change, VoterOperator.CommandTimeout, _ => _changingMembers.Remove(at));
        return null;
    }

    /// <summary>Two removals can pass the checks at once. The formation then keeps the data and waits for another node.</summary>
    public void TidyMembers()
    {
        if (world.Register.Newest is not { } state)
            return;
        var needed = Math.Max(world.Scenario.MinInSync, Math.Max(1, state.Copies));
        if (world.Machines.Count(m => m.HasData && Stays(m) && !world.Processes.Lost.Contains(m)) < needed)
            ChangeMembers(Candidate(), null);
        foreach (
            var machine in world.Machines.Where(m => m.IsSwitchedOff && state.StageOf(m.Name) != MemberStage.Removed)
        )
            ChangeMembers(machine, null);
        if (world.Scenario.LastLoss == LastLoss.RemovedNode && world.Processes.Lost.FirstOrDefault(Stays) is { } dead)
            ChangeMembers(null, dead);
    }

    private void Strand(Machine primary, Machine[] standbys)
    {
        world.Network.CutThenHeal([.. standbys.Select(standby => (primary, standby))], TimeSpan.FromSeconds(1));
        world.After(TimeSpan.FromSeconds(0.9), () =>
            world.Processes.CrashThenStart(
                primary,
                world.Scenario.RebuildAfter + TimeSpan.FromSeconds(1.5),
                wipe: false
            )
        );
        world.After(TimeSpan.FromSeconds(1), () => standbys[0].Process?.Force(default, acceptDataLoss: true));
    }

    private Machine? Candidate() =>
        world.Machines.Where(m => m.HasData && !Stays(m) && !world.Processes.Lost.Contains(m)).ToArray() is [_, ..] some
            ? world.Random.Pick(some)
            : null;
}
