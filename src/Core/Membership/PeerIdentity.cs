namespace Failover.Core.Membership;

/// <summary>A process, as it introduces itself.</summary>
/// <param name="Address">Where the others reach it. No two processes that live have the same one.</param>
internal sealed record PeerIdentity(NodeId Node, Incarnation Incarnation, string Address)
{
    public ProcessId Process { get; } = ProcessId.Of(Node, Incarnation);

    /// <summary>The formation that it belongs to; null if it has never heard of one.</summary>
    public FormationId? Formation { get; init; }

    /// <summary>The formation's voters; before there is one, those that are configured.</summary>
    public ImmutableArray<NodeId> Voters { get; init; } = [];

    /// <summary>The levels that its program speaks.</summary>
    public ProtocolLevelRange SupportedLevels { get; init; }

    /// <summary>It has asked everybody who could know another process of its name, and takes part.</summary>
    public bool IsAdmitted { get; init; }

    /// <summary>It was told that its name is in use, and waits for that to end.</summary>
    public bool Waits { get; init; }
}

/// <summary>What two processes say to each other before anything else.</summary>
/// <param name="AnswerWanted">The receiver should say in turn who it is.</param>
internal sealed record Handshake(PeerIdentity From, bool AnswerWanted)
{
    /// <summary>Why the sender has nothing to do with the receiver; null if it has no objection.</summary>
    public Rejection? Rejection { get; init; }

    /// <summary>It was signed with the receiver's secret, or the receiver has none.</summary>
    public bool IsTrusted { get; init; } = true;
}

internal enum RejectionKind
{
    /// <summary>The other one belongs to another formation, or wants to found one with other voters.</summary>
    OtherFormation,

    /// <summary>Another process that lives has the name.</summary>
    NameInUse,

    /// <summary>A newer process of the name was known here and is gone: the other one must start again above that.</summary>
    Outdated,

    /// <summary>The other one's program does not speak the formation's level.</summary>
    OtherLevel,

    /// <summary>The other one does not know the formation's secret.</summary>
    NoSecret,
}

/// <param name="Detail">The rest of a sentence that begins with the names of the two.</param>
/// <param name="Known">With <see cref="RejectionKind.Outdated"/>: the newest incarnation that is known.</param>
internal sealed record Rejection(RejectionKind Kind, string Detail, Incarnation? Known = null);
