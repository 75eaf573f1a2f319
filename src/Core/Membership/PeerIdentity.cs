namespace Failover.Core.Membership;

/// <summary>A process's identity, as sent in its handshake.</summary>
/// <param name="Address">Where peers reach it. Unique among live processes.</param>
internal sealed record PeerIdentity(NodeId Node, Incarnation Incarnation, string Address)
{
    public ProcessId Process { get; } = ProcessId.Of(Node, Incarnation);

    /// <summary>Null if it knows no formation yet.</summary>
    public FormationId? Formation { get; init; }

    /// <summary>The formation's voters, or the configured ones before the bootstrap.</summary>
    public ImmutableArray<NodeId> Voters { get; init; } = [];

    public ProtocolLevelRange SupportedLevels { get; init; }

    /// <summary>It has checked with its peers that no other process has its name.</summary>
    public bool IsAdmitted { get; init; }

    /// <summary>It was rejected as a duplicate, and waits for its name to become free.</summary>
    public bool Waits { get; init; }
}

/// <summary>The first message between two processes.</summary>
/// <param name="AnswerWanted">The receiver should reply with its own handshake.</param>
internal sealed record Handshake(PeerIdentity From, bool AnswerWanted)
{
    /// <summary>Why the sender rejects the receiver; null if it does not.</summary>
    public Rejection? Rejection { get; init; }

    /// <summary>It was signed with the receiver's secret, or the receiver has none.</summary>
    public bool IsTrusted { get; init; } = true;
}

internal enum RejectionKind
{
    /// <summary>The peer belongs to another formation, or wants to bootstrap one with other voters.</summary>
    OtherFormation,

    /// <summary>Another live process has the name.</summary>
    NameInUse,

    /// <summary>A newer incarnation of the node was seen, so the peer must restart with a higher one.</summary>
    Outdated,

    /// <summary>The peer's release does not support the formation's protocol level.</summary>
    OtherLevel,

    /// <summary>The peer does not have the formation's secret.</summary>
    NoSecret,
}

/// <param name="Detail">Completes a sentence that begins with the names of both nodes.</param>
/// <param name="Known">With <see cref="RejectionKind.Outdated"/>: the newest known incarnation.</param>
internal sealed record Rejection(RejectionKind Kind, string Detail, Incarnation? Known = null);
