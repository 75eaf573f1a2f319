using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Operators;

/// <summary>Operators who change the list of voters, and are sometimes interrupted.</summary>
internal sealed class VoterOperator(World world)
{
    public static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Whose votes operators have asked to be taken away; nobody knows which of the commands get through.</summary>
    private readonly HashSet<Machine> _removals = [];

    /// <summary>One entry for each step of an operator's command that has not ended.</summary>
    private readonly List<Process> _commanding = [];

    public bool IsChangingVoters => _commanding.Any(p => p.Machine.Process == p);

    /// <summary>One node stays dead at the end: what is left must be a majority of any list.</summary>
    private int FewestVoters => world.Scenario.OneStaysDead ? 3 : 1;

    private int Running => world.Machines.Count(m => m is { Process: not null, Paused: false });

    public string? Administer(Fault fault, Machine machine)
    {
        var partition = new PartitionId(fault.Index % world.Scenario.Partitions);
        switch (fault.Kind)
        {
            case FaultKind.RemoveVoter or FaultKind.AddVoter or FaultKind.ChainOfVoters when Running == 0:
            case FaultKind.RivalOperators when Running < 2:
                return "too few nodes run";
            case FaultKind.RemoveVoter when !MayRemove(machine):
                return "too few voters would be left";
            case FaultKind.RemoveVoter:
                ChangeVoters(world.Surviving(), Remove(machine));
                world.After(fault.For, () => ChangeVoters(world.Surviving(), new Change.AddVoter(machine.Name)));
                break;
            case FaultKind.AddVoter when world.Register.Newest is { } state:
                var silent = world.Machines.FirstOrDefault(m => !state.Voters.Contains(m.Name)) ?? machine;
                ChangeVoters(world.Surviving(), new Change.AddVoter(silent.Name));
                break;
            case FaultKind.ChainOfVoters:
                var at = world.Surviving();
                var changes = 2 + world.Random.Below(3);
                Chain(at, () => changes-- > 0 ? NextOfChain(at) : null, mortal: true);
                break;
            case FaultKind.RivalOperators:
                Rival();
                break;
            case FaultKind.ReplaceVotersOfPrimary when world.Ledgers[partition.Value].NewestView is { } view:
                ReplaceVotersOf(world.MachineOf(view.Primary.Node), fault, partition);
                break;
        }

        return null;
    }

    public bool WasAskedToLeave(Machine machine) => _removals.Contains(machine);

    private bool MayRemove(Machine machine) =>
        _removals.Contains(machine) || world.Machines.Count - _removals.Count > FewestVoters;

    /// <summary>
    /// The most dangerous moment for a lease that outdated voters have granted: (1) some voters hear nothing of the primary
    /// until their grants to it are over, (2) then nobody does, (3) the others, who still grant, are voters no more as fast
    /// as that can be done, (4) and somebody else is made primary by those who grant nothing.
    /// </summary>
    private void ReplaceVotersOf(Machine primary, Fault fault, PartitionId partition)
    {
        var others = world.Others(primary).OrderBy(_ => world.Random.Next()).ToArray();
        var deaf = others[..(others.Length / 2)];
        foreach (var one in deaf)
            world.Network.CutThenHeal([(primary, one), (one, primary)], fault.For + TimeSpan.FromSeconds(1));
        world.After(
            TimeSpan.FromMilliseconds(world.Random.Between(340, 480))
                + TimeSpan.FromSeconds(world.Scenario.HasLongLease ? 2 : 0),
            () =>
            {
                if (world.IsHealed)
                {
                    world.Coverage.Faults.Skip($"{fault.Kind}: the faults had stopped");
                    return;
                }

                world.Network.CutThenHeal(primary, FaultKind.CutOff, fault.For);
                var leaving = new Queue<Machine>(others.Except(deaf));
                // Whoever replaces a node replaces it in its role as well, and does not wait until it counts as dead.
                Chain(
                    deaf[0],
                    () => leaving.TryDequeue(out var next) && MayRemove(next) ? Remove(next) : null,
                    mortal: false,
                    () => deaf[0].Process?.Force(partition, acceptDataLoss: true)
                );
            }
        );
    }

    /// <summary>One change after the other, as fast as they are done, from one node, until there is none left.</summary>
    /// <param name="mortal">Now and then the node dies between two steps.</param>
    private void Chain(Machine? at, Func<Change?> next, bool mortal, Action? then = null)
    {
        if (world.IsHealed || next() is not { } change)
            then?.Invoke();
        else
            ChangeVoters(at, change, () => Chain(at, next, mortal, then), dies: mortal && world.Random.Below(8) == 0);
    }

    private void Rival()
    {
        var able = world
            .Machines.Where(m => m is { Process: not null, Paused: false })
            .OrderBy(_ => world.Random.Next())
            .ToArray();
        if (able.Length < 2)
            return;
        foreach (var (at, rival) in new[] { (able[0], able[1]), (able[1], able[0]) })
        {
            if (MayRemove(rival))
                ChangeVoters(at, Remove(rival), () => ChangeVoters(at, new Change.AddVoter(rival.Name)));
        }
    }

    private Change.RemoveVoter Remove(Machine machine)
    {
        _removals.Add(machine);
        return new Change.RemoveVoter(machine.Name);
    }

    private Change NextOfChain(Machine? at)
    {
        var voters = world.Register.Newest?.Voters ?? world.Voters;
        var silent = world.Machines.Where(m => !voters.Contains(m.Name)).ToArray();
        var removable = world.Machines.Where(m => m != at && voters.Contains(m.Name) && MayRemove(m)).ToArray();
        if (removable.Length == 0 || (silent.Length > 0 && world.Random.Below(3) == 0))
            return new Change.AddVoter(world.Random.Pick(silent.Length > 0 ? silent : world.Machines).Name);
        return Remove(world.Random.Pick(removable));
    }

    /// <summary>An operator's command: the step asked for, then the steps that end it, unless the node dies meanwhile.</summary>
    /// <param name="dies">The node that carries it out dies after the first step.</param>
    private void ChangeVoters(Machine? at, Change change, Action? then = null, bool dies = false)
    {
        if (at?.Process is not { } process)
            return;
        Step(change);

        void Step(Change next)
        {
            _commanding.Add(process);
            process.Propose(next, CommandTimeout, outcome =>
            {
                _commanding.Remove(process);
                var isHalf = outcome is ProposalOutcome.Done { State.Previous.IsEmpty: false };
                if (isHalf && dies)
                    world.After(TimeSpan.Zero, () =>
                        world.Processes.CrashThenStart(at, CommandTimeout * world.Random.Unit(), wipe: false)
                    );
                else if (isHalf)
                    Step(new Change.SettleVoters());
                else
                    then?.Invoke();
            });
        }
    }
}
