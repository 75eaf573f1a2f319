namespace Failover.Core.Leases;

/// <summary>How long a primary may rely on its voters.</summary>
internal sealed record LeaseOptions
{
    /// <summary>How often a node sends heartbeats (<c>failover.heartbeat.interval</c>).</summary>
    /// <value>Default 25 ms. A shorter interval detects failures sooner and sends more messages.</value>
    public TimeSpan Interval
    {
        get;
        init => field = Positive(value, nameof(Interval));
    } = TimeSpan.FromMilliseconds(25);

    /// <summary>How long a heartbeat blocks a successor (<c>failover.heartbeat.lease</c>).</summary>
    /// <value>Default 300 ms. The minimum failover time for a frozen or isolated primary, and the longest tolerated pause.</value>
    public TimeSpan Duration
    {
        get;
        init => field = Positive(value, nameof(Duration));
    } = TimeSpan.FromMilliseconds(300);

    /// <summary>The tolerated relative difference between two clock rates.</summary>
    /// <value>0.05. A voter waits longer than the holder relies on its grant, to cover this drift.</value>
    public const double ClockRateTolerance = 0.05;

    /// <summary>A node that waits out a duration on another node's clock multiplies it by this.</summary>
    internal const double Margin = 1 + (2 * ClockRateTolerance);

    /// <summary>How often a primary's node sends heartbeats, which carry its lease claims.</summary>
    /// <remarks>More frequent claims allow shorter grants, and so a faster failover after a crash.</remarks>
    public TimeSpan ClaimEvery => Interval / 2;

    /// <summary>How long a grant outlives the last heartbeat of a process that the kernel reports as exited.</summary>
    public TimeSpan GraceAfterDeath => ClaimEvery * 3;

    /// <summary>How long a primary serves on a majority's grants, from when it sent the claim.</summary>
    /// <remarks>
    /// Shorter than <see cref="Duration"/>, because any voter may shorten its grant to <see cref="GraceAfterDeath"/>, on false evidence
    /// that the primary cannot see: a firewall in front of the primary may reset the voters' connections while it lets the primary's own
    /// segments pass.
    /// </remarks>
    public TimeSpan ValidFor => GraceAfterDeath / Margin < Duration ? GraceAfterDeath / Margin : Duration;

    /// <summary>The terms for a network with this <see cref="Detection.RoundTrips.LatencyMargin"/>.</summary>
    /// <remarks>The grant takes one round trip to arrive. The second covers jitter, or TCP's fast retransmit of a lost segment.</remarks>
    internal LeaseTerms TermsAt(TimeSpan latencyMargin)
    {
        var validFor = ValidFor + (latencyMargin * 2);
        return new LeaseTerms(validFor, (Duration + latencyMargin).AtLeast(validFor));
    }

    /// <exception cref="ArgumentException">The lease is not at least twice the interval.</exception>
    public void Validate()
    {
        if (Duration < Interval * 2)
        {
            throw new ArgumentException(
                $"failover.heartbeat.lease ({Duration.TotalMilliseconds} ms) must be at least twice failover.heartbeat.interval ({Interval.TotalMilliseconds} ms)"
            );
        }
    }

    private static TimeSpan Positive(TimeSpan value, string name) =>
        value > TimeSpan.Zero ? value : throw new ArgumentOutOfRangeException(name, value, "must be positive");
}
