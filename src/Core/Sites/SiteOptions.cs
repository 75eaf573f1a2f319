using Failover.Core.Leases;

namespace Failover.Core.Sites;

internal sealed record SiteOptions
{
    /// <summary>This site's name.</summary>
    public required string Name { get; init; }

    /// <summary>Whether this site begins as the active one when the pair is new.</summary>
    public required bool IsFirst { get; init; }

    /// <summary>Whether there is a third place that decides between the two.</summary>
    public required bool HasWitness { get; init; }

    /// <summary>Whether this site takes over by itself; it needs the witness for that.</summary>
    public required bool IsAutomatic { get; init; }

    /// <summary>For how long the active site must be silent, here and at the witness, before another one may take over.</summary>
    /// <value>Default 10 s. Shorter takes over for a disturbance that would have passed; longer nobody serves for as long.</value>
    public TimeSpan TakeoverAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>For how long the active site relies on one grant, from when it asked. Shorter by the tolerated difference of clock rates.</summary>
    public TimeSpan ValidFor => TakeoverAfter / LeaseOptions.Margin;

    public TimeSpan PollInterval => TakeoverAfter / 8;
}
