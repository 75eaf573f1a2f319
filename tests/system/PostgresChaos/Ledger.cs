using System.Diagnostics;

namespace Failover.PostgresChaos;

/// <summary>Records the acknowledged commits, and detects two servers that acknowledge at once. Thread-safe.</summary>
/// <remarks>
/// Every promotion starts a higher timeline. So a timeline has one writer, and once it has acknowledged, no commit that starts
/// later may succeed on a lower one. A commit that started earlier may, because its response can be delayed by any amount.
/// </remarks>
internal sealed class Ledger
{
    private readonly Lock _lock = new();
    private readonly Stopwatch _sinceCommit = new();
    private readonly List<long> _acknowledged = [];
    private readonly Dictionary<int, string> _writers = [];
    private readonly Dictionary<string, long> _highestIds = [];
    private long _lastId;
    private int _timeline;
    private TimeSpan _longestGap;

    /// <param name="Timeline">The highest one that had acknowledged when this attempt started.</param>
    public readonly record struct Attempt(long Id, int Timeline);

    public long[] Acknowledged
    {
        get
        {
            lock (_lock)
                return [.. _acknowledged];
        }
    }

    /// <summary>Describes the first time that two servers acknowledged at once.</summary>
    public string? Overlap { get; private set; }

    /// <summary>Attempts that start later have higher IDs.</summary>
    public Attempt Begin()
    {
        lock (_lock)
            return new(++_lastId, _timeline);
    }

    public void Acknowledge(Attempt attempt, string server, int timeline)
    {
        lock (_lock)
        {
            _acknowledged.Add(attempt.Id);
            _highestIds[server] = Math.Max(attempt.Id, _highestIds.GetValueOrDefault(server));
            _writers.TryAdd(timeline, server);
            _timeline = Math.Max(_timeline, timeline);
            if (_sinceCommit.Elapsed > _longestGap)
                _longestGap = _sinceCommit.Elapsed;
            _sinceCommit.Restart();

            var current = Math.Max(attempt.Timeline, timeline);
            if (timeline < current || _writers[timeline] != server)
                Overlap ??=
                    $"{server} acknowledged commit {attempt.Id} on timeline {timeline} at {DateTime.UtcNow:HH:mm:ss.fff}, "
                    + $"after {_writers[current]} had acknowledged on timeline {current}";
        }
    }

    /// <summary>Whether the server has acknowledged an attempt that started after this one.</summary>
    public bool HasAcknowledgedAfter(string server, Attempt attempt)
    {
        lock (_lock)
            return _highestIds.GetValueOrDefault(server) > attempt.Id;
    }

    /// <summary>The longest time between two acknowledgements since the previous call.</summary>
    public TimeSpan TakeLongestGap()
    {
        lock (_lock)
        {
            var gap = _longestGap;
            _longestGap = TimeSpan.Zero;
            return gap;
        }
    }
}
