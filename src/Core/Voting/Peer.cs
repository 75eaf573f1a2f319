using Failover.Core.Consensus;
using Failover.Core.Detection;

namespace Failover.Core.Voting;

/// <summary>A voter's record of one node.</summary>
internal sealed class Peer(NodeId node, DetectionOptions options)
{
    public PeerHealth Health { get; } = new(node, options);

    /// <summary>The admitted process; null until there is one.</summary>
    public Incarnation? Incarnation { get; set; }

    public NodeReport? Report { get; set; }

    /// <summary>Its latest lease claims, and what they were derived from.</summary>
    public (ImmutableArray<ReplicaReport> Replicas, TimeSpan HungAfter, LeaseClaim[] All) Claims { get; set; }

    /// <summary>When its newest heartbeat was sent, on its own clock, and when that arrived.</summary>
    public Routing.ClockSample? ClockSample { get; set; }

    /// <summary>The time between the sending of its last two heartbeats.</summary>
    public TimeSpan? HeartbeatGap { get; set; }

    /// <summary>The connection of its last heartbeat.</summary>
    public object? Link { get; set; }

    /// <summary>When one of its heartbeats last got a reply.</summary>
    public Instant? AnsweredAt { get; set; }

    public ClockCheck Clock { get; set; } = new();

    /// <summary>The last observation sent to observers.</summary>
    public VoterEffect.Observed? Published { get; set; }

    public Verdict PublishedVerdict => Published?.Assessment.Verdict ?? Verdict.Unknown;
}
