using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>
/// When a successor may be chosen while grants to an exited primary are still valid. The voters track those grants
/// (<see cref="OutstandingGrants"/>), and the successor waits for them before it commits (<see cref="LeaseWait"/>).
/// </summary>
internal static class LeaseOverlap
{
    /// <summary>The longest remaining time of such a grant. It is part of the protocol, so it cannot be a setting.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMilliseconds(100);

    /// <summary>After this time on any node's clock, the former primary has stopped serving.</summary>
    public static readonly TimeSpan EndsWithin = MaxDuration * LeaseOptions.Margin;

    /// <summary>Whether the view may be accepted early. An unclean primary could lack what its predecessor acknowledges meanwhile.</summary>
    public static bool Applies(View view) =>
        view.Epoch > Epoch.None.Next && !view.Follows && !view.Unclean.Contains(view.Epoch);
}
