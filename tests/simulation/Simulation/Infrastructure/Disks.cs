using Failover.Simulation.Nodes;

namespace Failover.Simulation.Infrastructure;

/// <summary>The machines' logs, and how long their syncs take.</summary>
internal sealed class Disks(World world)
{
    private readonly HashSet<Machine> _slowDisks = [];

    /// <summary>The time that each sync of a machine takes in addition.</summary>
    public Dictionary<Machine, TimeSpan> Degraded { get; } = [];

    public void Wipe(Machine machine)
    {
        for (var p = 0; p < machine.Logs.Length; p++)
            machine.Logs[p] = NewLog();
    }

    public SimulatedLog NewLog() => new(new DataId(world.Random.Guid()));

    public void Delete(Machine machine, ReplicaHost replica)
    {
        if (!world.Recovery.IsFormer(machine) && !machine.IsOutsider)
            world.Ledgers[replica.Id.Value].Placement.Deleted(replica.Self);
        machine.Logs[replica.Id.Value] = NewLog();
    }

    public TimeSpan SlowDisk(Machine machine) =>
        world.Scenario.SyncTime
        + Degraded.GetValueOrDefault(machine)
        + TimeSpan.FromMilliseconds(_slowDisks.Contains(machine) ? 100 * world.Random.Unit() : 0);

    public void SlowDown(Machine machine, TimeSpan duration)
    {
        _slowDisks.Add(machine);
        world.After(duration, () => _slowDisks.Remove(machine));
    }

    public void Heal()
    {
        _slowDisks.Clear();
        Degraded.Clear();
    }
}
