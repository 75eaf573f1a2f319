using Failover.Core.Execution;
using Failover.Core.Leases;

namespace Failover.Core.Voting;

/// <summary>Bounds the true wall time by the nodes' clocks, so that one wrong clock can only widen the bounds.</summary>
/// <remarks>
/// As in NTP, a peer reads its clock between a heartbeat's departure and the reply's arrival, which bounds its offset from
/// the local monotonic clock however long either message took. The result is the median of the lower bounds and the
/// median of the upper bounds, each rounded outwards: of two clocks, the minimum and the maximum.
/// </remarks>
/// <param name="maxAge">Older samples are ignored.</param>
internal sealed class WallClockAgreement(NodeId self, TimeSpan maxAge)
{
    private const long Resolution = TimeSpan.TicksPerMillisecond;

    /// <summary>A published bound keeps this distance, so that it does not move with each sample.</summary>
    private const long Margin = 5 * TimeSpan.TicksPerMillisecond;

    private readonly Dictionary<NodeId, (long Low, long High, Instant At)> _offsets = [];
    private WallClock? _agreed;

    /// <summary>The node's clock showed <paramref name="wall"/> at some instant from <paramref name="from"/> to <paramref name="now"/>.</summary>
    public void Sample(NodeId node, WallTime wall, Instant from, Instant now)
    {
        var ticks = wall.UnixMilliseconds * Resolution;
        var (low, high) = (ticks - now.SinceStart.Ticks, ticks + Resolution - from.SinceStart.Ticks);
        if (_offsets.TryGetValue(node, out var known))
        {
            // A slow reply keeps the precision of earlier ones. If it contradicts them, the clock has been set.
            var drift = (long)((now - known.At).Ticks * LeaseOptions.ClockRateTolerance);
            if (known.Low - drift <= high && low <= known.High + drift)
                (low, high) = (Math.Max(low, known.Low - drift), Math.Min(high, known.High + drift));
        }

        _offsets[node] = (low, high, now);
    }

    /// <param name="isOnlyVoter">This node can serve alone, so its own clock must suffice.</param>
    /// <returns>Null until a second clock is known. A node that is cut off later keeps its last result.</returns>
    public WallClock? Agree(bool isOnlyVoter, Instant now)
    {
        Span<long> lows = stackalloc long[_offsets.Count];
        Span<long> highs = stackalloc long[_offsets.Count];
        var count = 0;
        foreach (var (node, offset) in _offsets)
        {
            if (node == self || (now - offset.At <= maxAge && !Mutant.TrustOwnWallClock))
                (lows[count], highs[count++]) = (offset.Low, offset.High);
        }

        if (!_offsets.TryGetValue(self, out var own) || (count < 2 && !isOnlyVoter && !Mutant.TrustOwnWallClock))
            return _agreed;

        lows[..count].Sort();
        highs[..count].Sort();
        return _agreed = new WallClock(
            Steady(_agreed?.Own, own.Low - Resolution, own.High + Resolution),
            Steady(_agreed?.Low, lows[(count - 1) / 2] - (2 * Margin), lows[(count - 1) / 2]),
            Steady(_agreed?.High, highs[count / 2], highs[count / 2] + (2 * Margin))
        );
    }

    private static long Steady(long? previous, long min, long max) =>
        previous >= min && previous <= max ? previous.Value : min + ((max - min) / 2);
}
