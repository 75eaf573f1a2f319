using Failover.Core.Leases;

namespace Failover.Core.Sites;

internal sealed record SiteOptions
{
    /// <summary>This site's name.</summary>
    public required string Name { get; init; }

    /// <summary>Whether this site is the active one when the pair is created.</summary>
    public required bool IsFirst { get; init; }

    /// <summary>Whether a third location arbitrates between the two sites.</summary>
    public required bool HasWitness { get; init; }

    /// <summary>Whether this site takes over automatically. Requires a witness.</summary>
    public required bool IsAutomatic { get; init; }

    /// <summary>How long the active site must be silent, here and at the witness, before the other may take over.</summary>
    /// <value>Default 10 s. A shorter time risks takeovers on transient faults; a longer one prolongs the outage.</value>
    public TimeSpan TakeoverAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long the active site relies on one grant, from its request. Reduced by the margin for clock drift.</summary>
    public TimeSpan ValidFor => TakeoverAfter / LeaseOptions.Margin;

    public TimeSpan PollInterval => TakeoverAfter / 8;
}
