using Failover.Simulation.Nodes;

namespace Failover.Simulation;

/// <summary>Machines that run, but slowly.</summary>
internal sealed partial class World
{
    private readonly HashSet<Machine> _slowDisks = [];

    /// <summary>The time that each sync of a machine takes in addition.</summary>
    public Dictionary<Machine, TimeSpan> DegradedDisks { get; } = [];

    /// <summary>The time that everything a machine sends waits in a queue.</summary>
    public Dictionary<Machine, TimeSpan> CongestedUplinks { get; } = [];

    /// <summary>The machines whose links lose 10% of the packets. TCP hides each loss behind a stall.</summary>
    public HashSet<Machine> LossyLinks { get; } = [];

    public TimeSpan SlowDisk(Machine machine) =>
        Scenario.SyncTime
        + DegradedDisks.GetValueOrDefault(machine)
        + TimeSpan.FromMilliseconds(_slowDisks.Contains(machine) ? 100 * Random.Unit() : 0);

    /// <summary>Like a container at its CPU limit, the process runs for 20 ms between pauses.</summary>
    public void Throttle(Machine machine, TimeSpan pause, TimeSpan until)
    {
        if (_healed || Now >= until)
            return;
        Pause(machine, pause);
        After(pause + TimeSpan.FromMilliseconds(20), () => Throttle(machine, pause, until));
    }

    private void HealSlowNodes()
    {
        _slowDisks.Clear();
        DegradedDisks.Clear();
        CongestedUplinks.Clear();
        LossyLinks.Clear();

        // A link that has become much slower than the others keeps its standby out of the in-sync set. Here the new latency is
        // permanent, so the nodes are told to accept it, as they do when a peer restarts.
        foreach (var machine in Scenario is { Latency.Ticks: > 0, LatencyFrom.Ticks: > 0 } ? Machines : [])
            For(machine, Now, () => machine.Process!.MeetPeersAgain());
    }
}
