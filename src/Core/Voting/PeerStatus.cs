using Failover.Core.Detection;

namespace Failover.Core.Voting;

/// <summary>A voter's latest status of another node.</summary>
/// <param name="LastHeartbeat">On this node's clock.</param>
internal sealed record PeerStatus(
    NodeReport? Report,
    Instant? LastHeartbeat,
    double Phi,
    HeartbeatLinkState Probe,
    Verdict Verdict
)
{
    /// <summary>The median of the last heartbeat round trips; null until one is measured.</summary>
    internal TimeSpan? RoundTrip { get; init; }

    /// <summary>Null unless the node is slow.</summary>
    internal Slowness? Slowness { get; init; }

    /// <summary>From its last heartbeat; null if there was none.</summary>
    internal Routing.ClockSample? Clock { get; init; }
}
