using Failover.Core.Memory;

namespace Failover.Simulation.Nodes;

/// <summary>Makes a replica behave as on a node that is short of memory.</summary>
/// <remarks>The real triggers count pages that finalizers free, which no seed could reproduce.</remarks>
internal sealed class MemoryPressure(World world, bool isDurable)
{
    private long _steps;

    private bool IsShort => world.Scenario.RetainedEntries == 16 && world.Scenario.Seed % 4 >= 2;

    /// <returns>Null if the scenario has no budget. If memory is short, no snapshot fits beside the replica's data.</returns>
    public MemoryAccount? OpenAccount()
    {
        if (world.Scenario.RetainedEntries != 16)
            return null;
        var node = new NodeMemory(new(1 << 30));
        if (IsShort && isDurable)
            node.Add(MemoryUse.Garbage, node.Budget.Total);
        return node.OpenAccount();
    }

    /// <summary>Now and then pauses the writes, and revokes the snapshots that are being sent.</summary>
    public void BeforeStep(Replica replica, Instant now)
    {
        if (!IsShort || ++_steps % 37 != 0)
            return;
        replica.Memory.Pacer.Pause(TimeSpan.FromMilliseconds(_steps % 11), now);
        foreach (var follower in replica.Primary?.Followers.All ?? [])
            follower.Snapshot?.Unpin();
    }
}
