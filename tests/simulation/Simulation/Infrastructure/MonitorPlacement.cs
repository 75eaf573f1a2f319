using Failover.Simulation.Nodes;

namespace Failover.Simulation.Infrastructure;

/// <summary>Decides where the Monitor runs, as the cluster singleton does.</summary>
internal sealed class MonitorPlacement(World world)
{
    private bool _monitorAbsent;

    public Machine? Host { get; private set; }

    /// <param name="host">Null: the Monitor runs nowhere until the next node starts.</param>
    public void MoveTo(Machine? host)
    {
        StopAll();
        host?.Process!.StartMonitor();
        Host = host;
    }

    public void Suspend(TimeSpan duration)
    {
        _monitorAbsent = true;
        StopAll();
        world.After(duration, () =>
        {
            EndSuspension();
            Place();
        });
    }

    public void EndSuspension() => _monitorAbsent = false;

    public void OnCrash(Machine machine)
    {
        if (Host != machine)
            return;
        Host = null;
        world.After(TimeSpan.FromMilliseconds(world.Random.Between(100, 3_000)), Place);
    }

    public void StopAll()
    {
        foreach (var machine in world.Machines)
            machine.Process?.StopMonitor();
        Host = null;
    }

    /// <summary>The cluster's singleton finds a place: a monitor node if one runs, else any.</summary>
    public void Place()
    {
        if (_monitorAbsent || Host is not null)
            return;
        var host = world.Machines.LastOrDefault(m =>
            m.Process is not null && !world.Recovery.IsFormer(m) && (m.Formation is not null || !m.Joins)
        );
        if (host is null)
            return;
        Host = host;
        host.Process!.StartMonitor();
    }
}
