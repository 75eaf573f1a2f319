namespace Failover.Core.Detection;

/// <summary>Estimates the round trip to one peer from the replies to heartbeats.</summary>
/// <remarks>
/// As in TCP, one measurement is in flight at a time. A pause of either process therefore yields a single outlier, which the
/// median ignores, while a slower route shows after three round trips.
/// </remarks>
internal sealed class RoundTrips
{
    private const int Window = 5;

    /// <summary>The configured timeouts already cover this much.</summary>
    private static readonly TimeSpan Lan = TimeSpan.FromMilliseconds(5);

    /// <summary>A longer round trip is an outage, and must not postpone its own detection.</summary>
    private static readonly TimeSpan MaxRoundTrip = TimeSpan.FromSeconds(1);

    private readonly TimeSpan[] _samples = new TimeSpan[Window];
    private long _count;
    private long _lowestFrom;
    private Instant? _sampledAt;

    /// <summary>Null until most of the window is filled.</summary>
    public TimeSpan? Median { get; private set; }

    /// <summary>The lowest <see cref="Median"/> so far: the round trip of the network when nothing is slow.</summary>
    public TimeSpan? Lowest { get; private set; }

    /// <summary>How far the current round trip is above the baseline.</summary>
    public TimeSpan? Added => Median - Lowest;

    /// <summary>The time that a timeout adds for each round trip to this peer.</summary>
    public TimeSpan LatencyMargin => Median > Lan ? Median.Value.AtMost(MaxRoundTrip) - Lan : TimeSpan.Zero;

    /// <summary>A restarted peer may run on another host, so the baseline ignores medians that include older samples.</summary>
    public void ResetLowest() => (Lowest, _lowestFrom) = (null, _count == 0 ? 0 : _count + Window);

    /// <returns>Whether the reply was taken as a sample.</returns>
    public bool Replied(Instant sentAt, Instant now)
    {
        if (sentAt < _sampledAt || sentAt > now)
            return false;
        _sampledAt = now;
        _samples[_count++ % Window] = now - sentAt;
        if (_count <= Window / 2)
            return true;

        Span<TimeSpan> sorted = stackalloc TimeSpan[Window];
        _samples.CopyTo(sorted);
        sorted.Sort();
        Median = sorted[Window / 2];
        if (_count >= Math.Max(_lowestFrom, Window) && !(Lowest <= Median))
            Lowest = Median;
        return true;
    }
}
