using Failover.Core.Membership;
using Failover.Monitor.Policy;
using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation;

/// <summary>Operators who add, remove and replace nodes, and what the placement must look like in the end.</summary>
internal sealed partial class World
{
    /// <summary>Lost for good after the healing.</summary>
    /// <summary>A process for each change of the members that an operator has proposed, and that has not ended.</summary>
    private readonly List<Process> _changingMembers = [];
    private readonly HashSet<Machine> _lost = [];

    /// <summary>The setting that processes start with.</summary>
    public int Copies { get; private set; }

    public string ZoneOf(Machine machine) => $"zone{machine.Index % Scenario.Zones}";

    public void Delete(Machine machine, ReplicaHost replica)
    {
        if (!IsFormer(machine) && !machine.IsOutsider)
            Ledgers[replica.Id.Value].Deleted(replica.Self);
        machine.Logs[replica.Id.Value] = NewLog();
    }

    /// <summary>Its process exits. Half of the time something starts it again.</summary>
    public void Removed(NodeId node)
    {
        var machine = MachineOf(node);
        After(TimeSpan.FromMilliseconds(Random.Between(0, 100)), () =>
        {
            if (Register.Newest!.StageOf(node) != MemberStage.Removed)
                return;
            Crash(machine);
            machine.IsSwitchedOff = Random.Below(2) == 0;
            StartProcess(machine);
        });
    }

    private string? AdministerMembers(Fault fault, Machine machine)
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
                After(fault.For, () => ChangeMembers(machine, null));
                break;
            case FaultKind.ChangeCopies:
                Copies = Random.Pick([0, Math.Max(1, Scenario.MinInSync), 2, 3]);
                foreach (var each in Machines.Where(m => m.HasData))
                    After(fault.For * Random.Unit(), () =>
                        CrashThenStart(each, TimeSpan.FromMilliseconds(20), wipe: false)
                    );
                break;
            case FaultKind.ZoneOutage:
                foreach (var each in Machines.Where(m => ZoneOf(m) == ZoneOf(machine)))
                    CrashThenStart(each, fault.For, wipe: false);
                break;
            case FaultKind.Recover:
                return Recover(machine, fault.For);
            case FaultKind.RecoverStale:
                CutThenHeal(machine, FaultKind.CutOff, TimeSpan.FromSeconds(1.2));
                After(TimeSpan.FromSeconds(0.6), () => Administer(fault with { Kind = FaultKind.Switchover }, machine));
                After(TimeSpan.FromSeconds(1.1), () =>
                {
                    if (Recover(machine, fault.For) is { } reason)
                        Coverage.Faults.Skip($"{fault.Kind}: {reason}");
                });
                break;
            case FaultKind.StrandedCopy when Ledgers[0].NewestView is { InSync.Length: > 1 } view:
                Strand(
                    MachineOf(view.Primary.Node),
                    [.. view.InSync.Remove(view.Primary).Select(r => MachineOf(r.Node))]
                );
                break;
            case FaultKind.StrandedCopy:
                return "no standby is in sync";
            case FaultKind.RemoveAmidCrashes:
                if (ChangeMembers(null, machine) is { } whyNot)
                    return whyNot;
                for (var left = 1 + Random.Below(3); left > 0; left--)
                {
                    var victim = Random.Pick([.. Others(machine)]);
                    After(Scenario.MaxDelay * Random.Between(0, 40), () =>
                        CrashThenStart(victim, TimeSpan.FromMilliseconds(20), wipe: false)
                    );
                }

                break;
            default:
                return AdministerVoters(fault, machine);
        }

        return null;
    }

    private void Strand(Machine primary, Machine[] standbys)
    {
        CutThenHeal([.. standbys.Select(standby => (primary, standby))], TimeSpan.FromSeconds(1));
        After(TimeSpan.FromSeconds(0.9), () =>
            CrashThenStart(primary, Scenario.RebuildAfter + TimeSpan.FromSeconds(1.5), wipe: false)
        );
        After(TimeSpan.FromSeconds(1), () => standbys[0].Process?.Force(default, acceptDataLoss: true));
    }

    private Machine? Candidate() =>
        Machines.Where(m => m.HasData && !Stays(m) && !_lost.Contains(m)).ToArray() is [_, ..] some
            ? Random.Pick(some)
            : null;

    private bool Stays(Machine machine) =>
        Register.Newest?.Members.GetValueOrDefault(machine.Name)?.Stays ?? !machine.Joins;

    /// <summary>With the checks of the real command, on what one node knows.</summary>
    /// <returns>Null if the change was proposed; otherwise the reason.</returns>
    public string? ChangeMembers(Machine? add, Machine? remove)
    {
        if (add is { IsSwitchedOff: true })
        {
            add.IsSwitchedOff = false;
            StartProcess(add);
        }

        if (add == remove)
            return "there is no node to add";
        if (Surviving()?.Process is not { State: { } state } at)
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
        at.Propose(change, _commandTimeout, _ => _changingMembers.Remove(at));
        return null;
    }

    /// <summary>Two removals can pass the checks at once. The formation then keeps the data and waits for another node.</summary>
    private void TidyMembers()
    {
        if (Register.Newest is not { } state)
            return;
        var needed = Math.Max(Scenario.MinInSync, Math.Max(1, state.Copies));
        if (Machines.Count(m => m.HasData && Stays(m) && !_lost.Contains(m)) < needed)
            ChangeMembers(Candidate(), null);
        foreach (var machine in Machines.Where(m => m.IsSwitchedOff && state.StageOf(m.Name) != MemberStage.Removed))
            ChangeMembers(machine, null);
        if (Scenario.LastLoss == LastLoss.RemovedNode && _lost.FirstOrDefault(Stays) is { } dead)
            ChangeMembers(null, dead);
    }

    /// <returns>False if the formation could not do without these machines, now or after a change that is in flight.</returns>
    private bool LoseForGood()
    {
        if (Scenario.LastLoss == LastLoss.None)
            return false;

        Coverage.Faults.Plan();
        Machine[] LostWith(Machine first) =>
            Scenario.LastLoss == LastLoss.Zone ? [.. Machines.Where(m => ZoneOf(m) == ZoneOf(first))] : [first];
        var choices = Machines.Where(Stays).Select(LostWith).Where(CanDoWithout).ToArray();
        // A removal changes the voters too, and waits for an operator if those that stay have no live majority.
        var isChanging = IsChangingVoters || _changingMembers.Any(p => p.Machine.Process == p);
        if (isChanging || choices is [])
        {
            var reason = isChanging ? "the voters are changing" : "too few voters or copies would be left";
            Coverage.Faults.Skip($"Permanent loss: {reason}");
            return false;
        }

        Lose(Random.Pick(choices));
        return true;
    }

    private bool CanDoWithout(Machine[] lost)
    {
        var state = Register.Newest!;
        bool IsLeft(NodeId node) => !lost.Contains(MachineOf(node));
        return !(Copies == 1 && lost.Any(m => m.HasData))
            && PossibleStates(state)
                .All(possible =>
                    possible.VoterConfiguration.IsMajority(v =>
                        IsLeft(v) && MachineOf(v) is { Process: not null, Acceptor.Forgetful: false }
                    )
                )
            && PossibleStates(state)
                .SelectMany(possible => possible.Views.Values)
                .All(v => v.InSync.Count(r => IsLeft(r.Node)) >= InSyncMinimum.Of(Scenario.MinInSync, state.CopyCount));
    }

    /// <summary>The committed state, and those that may follow it because they are accepted somewhere or being proposed.</summary>
    private IEnumerable<FormationState> PossibleStates(FormationState newest) =>
        Machines
            .SelectMany(m => m.Process is { } process ? process.PendingEvictions.Concat(process.VoterChanges) : [])
            .Select(change => (change.ApplyTo(newest, new ChangeAuthor(default, default)) as ChangeResult.Next)?.State)
            .Concat(Machines.Select(m => m.Acceptor.State))
            .OfType<FormationState>()
            .Where(state => state.Version > newest.Version)
            .Append(newest);

    public void Lose(Machine[] lost)
    {
        if (Logs)
            Log($"LOST {string.Join(", ", lost.Select(m => m.Name))}");
        _lost.UnionWith(lost);
        foreach (var machine in lost)
            Crash(machine);
    }

    private string? WhatIsMisplaced(FormationState state)
    {
        Machine[] holders = [.. Machines.Where(m => m.HasData && Stays(m) && m != _dead && !_lost.Contains(m))];
        if (Scenario.LastLoss != LastLoss.None && holders.Any(m => state.StageOf(m.Name) is null))
            return "not all nodes are recorded as members";
        var isShort = holders.Length < Math.Max(state.Copies, Scenario.MinInSync);
        foreach (var (node, member) in state.Members.Where(m => m.Value.IsChanging && !isShort))
        {
            // A dead node can be removed, but cannot finish joining.
            if (!member.Stays || (MachineOf(node) is var machine && machine != _dead && !_lost.Contains(machine)))
                return $"{node} is still {member.Stage}";
        }

        if (Scenario.LastLoss == LastLoss.RemovedNode && _lost.Any(Stays))
            return "the lost node is still a member";

        var copies = state.Copies == 0 ? holders.Length : Math.Min(state.Copies, holders.Length);
        var zones = Math.Min(copies, holders.DistinctBy(ZoneOf).Count());
        foreach (var (partition, view) in state.Views)
        {
            Machine[] inSync = [.. view.InSync.Select(r => MachineOf(r.Node))];
            if (inSync.Count(holders.Contains) != copies)
                return $"partition {partition} does not have {copies} copies: {view}, placed on [{string.Join(", ", view.Placement)}]";
            if (inSync.DistinctBy(ZoneOf).Count() < zones)
                return $"partition {partition} is not in {zones} zones: {view}";
        }

        return null;
    }
}
