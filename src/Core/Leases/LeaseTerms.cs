namespace Failover.Core.Leases;

/// <summary>The terms of a lease claim. The primary chooses them, and a voter's own settings play no part.</summary>
/// <param name="ValidFor">How long the primary serves on the grant, from sending the claim. A voter honours this unconditionally.</param>
/// <param name="Duration">How long a voter keeps successors away unless the primary's process has exited.</param>
internal readonly record struct LeaseTerms(TimeSpan ValidFor, TimeSpan Duration)
{
    /// <summary>Every restarted voter honours this much. More must be in the claimant's <see cref="Consensus.NodeLimits"/>.</summary>
    public static readonly TimeSpan UnrecordedValidity = TimeSpan.FromMilliseconds(500);
}
