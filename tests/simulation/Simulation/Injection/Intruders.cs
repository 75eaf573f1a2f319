using Failover.Simulation.Nodes;
using Failover.Simulation.Scenarios;

namespace Failover.Simulation.Injection;

/// <summary>Processes that have nothing to do with the formation, and talk to it all the same.</summary>
internal sealed class Intruders(World world)
{
    public void Plan()
    {
        for (var i = 0; i < world.Outsiders.Count; i++)
        {
            var (machine, outsider) = (world.Outsiders[i], world.Scenario.Outsiders[i]);
            world.Coverage.Faults.Plan();
            world.After(outsider.At, () => Intrude(machine, outsider));
        }
    }

    public bool IsCopy(Machine machine) => IsA(OutsiderKind.Copy, machine);

    public bool IsForeignNode(Machine machine) => IsA(OutsiderKind.Stranger, machine);

    public bool IsTwin(Machine machine) => IsA(OutsiderKind.Twin, machine);

    /// <summary>An operator notices that a node has taken another one's place, and ends it.</summary>
    public void TakeAway(Machine outsider)
    {
        if (outsider.Process is not null)
            world.Processes.Crash(outsider);
    }

    /// <summary>Once the formation is known everywhere: a node that knows of none may rightly follow a stranger.</summary>
    private void Intrude(Machine machine, Outsider outsider)
    {
        var original = world.MachineOf(machine.Name);
        if (world.IsHealed)
        {
            world.Coverage.Faults.Skip("Outsider: the original is down, or a node has not joined the formation");
            return;
        }

        // A copy of a disk is told from the original only while that one is there.
        if (world.Machines.Any(m => m.Formation is null) || original.Process is null)
        {
            world.After(TimeSpan.FromMilliseconds(100), () => Intrude(machine, outsider));
            return;
        }

        if (world.Logs)
            world.Log($"{outsider.Kind} of {original.Name} starts at {machine.Address}");
        machine.Logs = [.. original.Logs.Select(_ => world.Disks.NewLog())];
        machine.Run = Math.Max(1, original.Run + world.Random.Below(3) - 1) * 1_000;
        if (outsider.Kind == OutsiderKind.Copy)
            (machine.Acceptor, machine.Formation) = (original.Acceptor, original.Formation);
        if (outsider.Kind == OutsiderKind.Stranger)
            BelongElsewhere(machine);
        world.Processes.Start(machine);
    }

    /// <summary>A formation of one node that has lived for longer than this one.</summary>
    private void BelongElsewhere(Machine machine)
    {
        var formation = new FormationId(world.Random.Guid());
        var views = machine.Logs.Select(
            (log, p) =>
            {
                var self = new ReplicaId(machine.Name, log.Data);
                return KeyValuePair.Create(new PartitionId(p), new View(new Epoch(1_000), self, [self]));
            }
        );
        var ballot = new Ballot(1_000, machine.Name, new Incarnation(1));
        machine.Formation = formation;
        machine.Acceptor = new AcceptorState(
            ballot,
            ballot,
            new FormationState(
                formation,
                1_000,
                [machine.Name],
                System.Collections.Immutable.ImmutableSortedDictionary.CreateRange(views),
                false,
                [],
                []
            )
        );
    }

    private bool IsA(OutsiderKind kind, Machine machine) =>
        machine.IsOutsider && world.Scenario.Outsiders[machine.Index - world.Machines.Count].Kind == kind;
}
