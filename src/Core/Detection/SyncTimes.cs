using Failover.Core.Consensus;

namespace Failover.Core.Detection;

/// <summary>Adjusts timeouts and status messages to measured disk sync times. Safety never depends on them.</summary>
internal static class SyncTimes
{
    /// <summary>How long a sync measurement stays valid.</summary>
    public static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(10);

    /// <summary>The sync time at which a disk is reported as slow.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(100);

    /// <summary>The default timeouts already cover shorter syncs.</summary>
    private static readonly TimeSpan Fast = TimeSpan.FromMilliseconds(20);

    /// <summary>Keeps a hung disk from extending timeouts indefinitely.</summary>
    private static readonly TimeSpan MaxMargin = TimeSpan.FromSeconds(1);

    private static readonly int[] StepsInMilliseconds = [2_000, 1_000, 500, 200, 100];

    /// <returns>Zero for a fast disk.</returns>
    public static TimeSpan Significant(TimeSpan sync) => sync < Fast ? TimeSpan.Zero : sync;

    /// <summary>The time that a timeout adds for each sync that it waits for.</summary>
    public static TimeSpan LatencyMargin(TimeSpan sync) => Significant(sync).AtMost(MaxMargin);

    /// <summary>The sync time of the slowest voter in the fastest majority; zero if there is no majority.</summary>
    /// <param name="syncTimeOf">Null for a voter that is down or cannot vote.</param>
    public static TimeSpan OfMajority(VoterConfiguration voterConfiguration, Func<NodeId, TimeSpan?> syncTimeOf) =>
        voterConfiguration.Lists.Max(list =>
            list.Select(syncTimeOf)
                .OfType<TimeSpan>()
                .Order()
                .ElementAtOrDefault(FormationState.MajorityOf(list.Length) - 1)
        );

    /// <summary>Names the slow disks. Times are rounded down to coarse steps, so a lasting fault keeps its text.</summary>
    /// <returns>Null if none of the nodes has a slow disk.</returns>
    public static string? Describe(IEnumerable<NodeId> nodes, Func<NodeId, TimeSpan?> syncTimeOf)
    {
        string[] slow =
        [
            .. from node in nodes.Distinct().Order()
            let sync = syncTimeOf(node)
            where sync >= Slow
            group node by StepsInMilliseconds.First(step => sync >= TimeSpan.FromMilliseconds(step)) into same
            select $"{same.Key} ms or more on {ListFormatting.List(same)}",
        ];
        return slow is [] ? null : $"a disk sync takes {string.Join(", and ", slow)}";
    }
}
