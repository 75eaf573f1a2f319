using Failover.Simulation.Nodes;

namespace Failover.Simulation.Operators;

/// <summary>An operator rebuilds the formation from one node, and the former members come back all the same.</summary>
internal sealed class RecoveryOperator(World world)
{
    /// <summary>It goes on among the former members. No client reaches it, and the ledgers ignore it.</summary>
    public FormationId? PreviousFormation { get; private set; }

    public bool IsFormer(Machine machine) => machine.Formation is { } formation && formation == PreviousFormation;

    /// <returns>Null if the formation was rebuilt; otherwise the reason.</returns>
    public string? Recover(Machine survivor, TimeSpan othersDownFor)
    {
        var known = new[] { survivor.Process?.State, survivor.Acceptor.State }.MaxBy(state => state?.Version);
        if (world.IsHealed)
            return "the faults had stopped";
        if (survivor is not { HasData: true, Process: { } process })
            return "the survivor is down or has no data";
        if (
            known is null
            || known.Formation != survivor.Formation
            || world.Machines.Any(m => m.Formation is null && !m.Joins)
        )
            return "a node has not joined the formation";

        foreach (var machine in world.Machines)
            world.Processes.CrashThenStart(
                machine,
                machine == survivor ? TimeSpan.FromMilliseconds(10) : othersDownFor,
                wipe: false
            );
        var wall = world.Clocks.WallAt(TimeSpan.FromMilliseconds(10));
        survivor.Acceptor = Recovery.Rebuild(
            known,
            new FormationId(world.Random.Guid()),
            process.Profile,
            new ChangeAuthor(wall, survivor.Name),
            partition => survivor.Logs[partition.Value] is var log ? (log.Data, log.Last.Epoch) : default
        );
        var state = survivor.Acceptor.State!;
        survivor.Formation = state.Formation;
        PreviousFormation = state.Formation == known.Formation ? null : known.Formation;
        world.Register.Recovered(state);
        return null;
    }

    /// <summary>The former members get empty directories, and wait to be added.</summary>
    public void ResetPreviousMembers()
    {
        foreach (
            var machine in world.Machines.Where(m =>
                IsFormer(m) || (PreviousFormation is not null && m.Formation is null)
            )
        )
        {
            world.Processes.Crash(machine);
            world.Disks.Wipe(machine);
            (machine.Acceptor, machine.Formation, machine.Joins) = (AcceptorState.Initial, null, true);
        }
    }
}
