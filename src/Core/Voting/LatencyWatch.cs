using Failover.Core.Detection;

namespace Failover.Core.Voting;

/// <summary>The voter's share of slow-node detection: reports this node's latencies, and evaluates all nodes' reports.</summary>
internal sealed class LatencyWatch(VoterOptions options, SharedNodeStatus nodeStatus, Instant start)
{
    private readonly PauseMeter _pauses = new(start);
    private Instant _reportAt = start + SlowNodeDetector.ReportEvery;

    public SlowNodeDetector Detector { get; } = new(options.SlowNodeProbation);

    public StallMeter Stalls { get; } = new(start);

    public void Observe(NodeId reporter, LatencyReport report, Instant now)
    {
        Stalls.OnReport(report.Paused, now);
        Detector.Observe(reporter, report, now);
    }

    public void OnHeartbeatTimer(TimeSpan lateness) => _pauses.Tick(lateness);

    public bool IsReportDue(Instant now) => now >= _reportAt;

    /// <param name="peers">Each peer, and the usual round trip to it, if that is known.</param>
    /// <param name="addedDelay">See <see cref="LatencyReport.AddedDelay"/>.</param>
    /// <returns>Null if this node has no replica.</returns>
    public LatencyReport? TakeReport(
        IEnumerable<(NodeId Node, TimeSpan? RoundTrip)> peers,
        TimeSpan? addedDelay,
        Instant now
    )
    {
        _reportAt = now + SlowNodeDetector.ReportEvery;
        var paused = _pauses.Take(now);
        if (!nodeStatus.Partitions.Any())
            return null;

        // A replica that was placed far away on purpose is not slow.
        List<AckDelay> acks = [];
        foreach (var (node, roundTrip) in peers)
        {
            if (nodeStatus.Latencies.AcksOf(node).TakeMean() - roundTrip is { } delay)
                acks.Add(new(node, delay.AtLeast(TimeSpan.Zero)));
        }

        var report = new LatencyReport(nodeStatus.Latencies.Syncs.TakeMean(), paused, [.. acks])
        {
            AddedDelay = addedDelay,
        };
        Observe(options.Self, report, now);
        return report;
    }

    /// <summary>Publishes the verdicts in the shared node status.</summary>
    /// <returns>The nodes whose verdict has changed, in order.</returns>
    public NodeId[] Publish(Instant now)
    {
        Detector.Review(now);
        var (before, after) = (nodeStatus.SlowNodes, Detector.SlowNodes);
        if (ReferenceEquals(before, after))
            return [];
        nodeStatus.SlowNodes = after;
        return
        [
            .. before
                .Keys.Union(after.Keys)
                .Where(n => before.GetValueOrDefault(n) != after.GetValueOrDefault(n))
                .Order(),
        ];
    }
}
