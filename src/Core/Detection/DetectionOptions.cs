namespace Failover.Core.Detection;

/// <summary>Settings of the failure detector.</summary>
internal sealed record DetectionOptions
{
    /// <summary>How often heartbeats are sent (<c>failover.heartbeat.interval</c>).</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>How many heartbeats in a row must be missed (<c>failover.heartbeat.misses</c>).</summary>
    /// <value>Default 7. One more interval passes as grace.</value>
    public int Misses { get; init; } = 7;

    /// <summary>The φ threshold that must also be reached before a peer is suspected (<c>failover.heartbeat.phi</c>).</summary>
    /// <value>Default 8.</value>
    public double Phi { get; init; } = 8;

    /// <summary>The lower bound on the estimated standard deviation of heartbeat intervals.</summary>
    /// <value>Default 10 ms: about what a busy scheduler adds.</value>
    public TimeSpan MinDeviation { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>How many recent heartbeat intervals the estimate uses.</summary>
    /// <value>Default 100.</value>
    public int Window { get; init; } = 100;

    /// <summary>How long a replica may make no progress, while its heartbeats continue, before it counts as hung.</summary>
    /// <value>Default 3 s.</value>
    public TimeSpan HungAfter { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The allowed misses plus one interval of grace.</summary>
    public TimeSpan SilenceAllowed => Interval * (Misses + 1);
}
