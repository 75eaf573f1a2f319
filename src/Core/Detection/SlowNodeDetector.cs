using System.Globalization;

namespace Failover.Core.Detection;

/// <summary>
/// Finds a data node that is much slower than all its peers, by sync time, scheduling pauses, network delay or acknowledgement
/// delay. Every node runs one on the same reports, so the verdict survives a failover and needs no Monitor. Safety never depends on it.
/// </summary>
/// <remarks>
/// Like TiKV's slow-store eviction, it handles one slow node. Comparing with the slowest peer instead of the median keeps the
/// replicas of a busy partition from counting as slow beside idle nodes.
/// </remarks>
/// <param name="probation">How long a slow node must perform normally before it is cleared. It doubles with each relapse.</param>
internal sealed class SlowNodeDetector(TimeSpan probation)
{
    public static readonly TimeSpan ReportEvery = TimeSpan.FromMilliseconds(250);

    private const int TimesSlower = 4;
    private const int FewestSamples = 3;
    private const int MaxDoublings = 5;

    private static readonly TimeSpan LatencyFloor = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PausedFloor = TimeSpan.FromMilliseconds(350);

    /// <summary>Excludes a single pause, a checkpoint, and peers that slow down a moment later.</summary>
    private static readonly TimeSpan SustainedFor = TimeSpan.FromSeconds(1.5);

    /// <summary>How long a peer's measurement is used for comparison.</summary>
    private static readonly TimeSpan ComparableFor = TimeSpan.FromSeconds(3);

    private readonly Dictionary<(Signal Signal, NodeId Node), (TimeSpan Value, Instant At)> _latest = [];

    /// <summary>The runs of consecutive bad samples.</summary>
    private readonly Dictionary<(Signal Signal, NodeId Node, NodeId Reporter), (Instant Since, int Count)> _runs = [];
    private readonly Dictionary<NodeId, Episode> _outliers = [];
    private readonly Dictionary<NodeId, Episode> _slowDisks = [];

    private enum Signal
    {
        Sync,
        Pauses,
        Network,
        Acks,

        /// <summary>Compares the sync time with <see cref="SyncTimes.Slow"/> rather than with the peers.</summary>
        AbsoluteSync,
    }

    /// <param name="Until">When the probation ends, unless the node is slow again before then.</param>
    private sealed record Episode(Slowness Slowness, Instant Until, TimeSpan Probation, int Relapses);

    /// <summary>Replaced whenever it changes.</summary>
    public ImmutableDictionary<NodeId, Slowness> SlowNodes { get; private set; } =
        ImmutableDictionary<NodeId, Slowness>.Empty;

    public void Observe(NodeId reporter, LatencyReport report, Instant now)
    {
        if (report.Sync is { } sync)
        {
            CompareWithPeers(Signal.Sync, reporter, sync, now);
            if (IsSustained((Signal.AbsoluteSync, reporter, reporter), sync >= SyncTimes.Slow, _slowDisks, now))
                _slowDisks[reporter] = new(new($"a disk sync takes {Ms(sync)}", false), now + probation, probation, 0);
        }

        CompareWithPeers(Signal.Pauses, reporter, report.Paused, now);
        if (report.AddedDelay is { } added)
            CompareWithPeers(Signal.Network, reporter, added, now);
        foreach (var (follower, delay) in report.Acks)
        {
            var others = report.Acks.Where(ack => ack.Follower != follower).Max(ack => (TimeSpan?)ack.Mean);
            Judge(Signal.Acks, follower, reporter, delay, others, now);
        }
    }

    /// <summary>Updates <see cref="SlowNodes"/>. Call it a few times a second.</summary>
    public void Review(Instant now)
    {
        if (_outliers.Count + _slowDisks.Count + SlowNodes.Count == 0)
            return;
        foreach (var node in _outliers.Keys.Union(_slowDisks.Keys).Union(SlowNodes.Keys))
        {
            var slowness = (Current(_outliers, node, now) ?? Current(_slowDisks, node, now))?.Slowness;
            if (slowness is { IsOutlier: true } && !IsBehindPeers(node))
                slowness = slowness with { IsRecovering = true };
            SlowNodes = slowness is null ? SlowNodes.Remove(node) : SlowNodes.SetItem(node, slowness);
        }
    }

    public void Forget(NodeId node)
    {
        _outliers.Remove(node);
        _slowDisks.Remove(node);
        foreach (var key in _latest.Keys.Where(key => key.Node == node))
            _latest.Remove(key);
        foreach (var key in _runs.Keys.Where(key => key.Node == node || key.Reporter == node))
            _runs.Remove(key);
    }

    private static Episode? Current(Dictionary<NodeId, Episode> episodes, NodeId node, Instant now) =>
        episodes.GetValueOrDefault(node) is { } episode && now < episode.Until ? episode : null;

    private static string Ms(TimeSpan time) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Math.Round(time.TotalMilliseconds, time < LatencyFloor ? 1 : 0)} ms"
        );

    private bool IsBehindPeers(NodeId node) =>
        _runs.Any(run => run.Key.Node == node && run.Key.Signal != Signal.AbsoluteSync && run.Value.Count > 1);

    private void CompareWithPeers(Signal signal, NodeId node, TimeSpan value, Instant now)
    {
        _latest[(signal, node)] = (value, now);
        TimeSpan? slowest = null;
        foreach (var (key, sample) in value >= LatencyFloor ? _latest : [])
        {
            if (key.Signal == signal && key.Node != node && now - sample.At <= ComparableFor)
                slowest = sample.Value.AtLeast(slowest.GetValueOrDefault());
        }

        Judge(signal, node, node, value, slowest, now);
    }

    /// <param name="peers">The worst value among its peers; null if there is none to compare with.</param>
    private void Judge(Signal signal, NodeId node, NodeId reporter, TimeSpan value, TimeSpan? peers, Instant now)
    {
        // An acknowledgement may wait for two syncs. Disks are compared separately, because some peers may not use theirs.
        var floor = signal == Signal.Pauses ? PausedFloor : LatencyFloor;
        var excess = signal == Signal.Acks ? value - (_latest.GetValueOrDefault((Signal.Sync, node)).Value * 2) : value;
        var isBad = excess >= floor && (excess >= peers * TimesSlower || Mutant.SlowByConstant);
        if (!IsSustained((signal, node, reporter), isBad, _outliers, now))
            return;

        var others = Ms(peers.GetValueOrDefault());
        var evidence = signal switch
        {
            Signal.Sync => $"a disk sync takes {Ms(value)}; its peers need at most {others}",
            Signal.Pauses => $"its process is paused for {Ms(value)} of each second; its peers for at most {others}",
            Signal.Network => $"its network adds {Ms(value)} to the average round trip; its peers' at most {others}",
            _ => $"it delays writes from {reporter} by {Ms(value)}; its peers by at most {others}",
        };
        var max = probation * (1 << MaxDoublings);
        var relapses =
            _outliers.GetValueOrDefault(node) is { } last && now - last.Until < max * 2 && !Mutant.NoSlowBackOff
                ? Math.Min(last.Relapses + 1, MaxDoublings)
                : 0;
        var wait = probation * (1 << relapses);
        _outliers[node] = new Episode(new Slowness(evidence, IsOutlier: true), now + wait, wait, relapses);
    }

    /// <summary>Counts the sample, and prolongs the node's current episode if it is bad for the second time in a row.</summary>
    /// <returns>Whether a new episode begins.</returns>
    private bool IsSustained(
        (Signal Signal, NodeId Node, NodeId Reporter) key,
        bool isBad,
        Dictionary<NodeId, Episode> episodes,
        Instant now
    )
    {
        if (!isBad)
        {
            _runs.Remove(key);
            return false;
        }

        var run = _runs[key] = _runs.TryGetValue(key, out var before) ? (before.Since, before.Count + 1) : (now, 1);
        if (Current(episodes, key.Node, now) is not { } episode)
            return run.Count >= FewestSamples && now - run.Since >= SustainedFor;
        if (run.Count > 1)
            episodes[key.Node] = episode with { Until = now + episode.Probation };
        return false;
    }
}
