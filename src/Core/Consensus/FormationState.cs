using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Consensus;

/// <summary>The one value in the view register: everything the formation has agreed on besides the data itself.</summary>
/// <param name="Formation">Chosen once, when the first state was committed.</param>
/// <param name="Version">Incremented by every committed change.</param>
/// <param name="Voters">The nodes whose acceptors form majorities, sorted.</param>
/// <param name="Views">One view per partition.</param>
/// <param name="Paused">Automatic failover is disabled, and handlers that report leave their servers alone.</param>
/// <param name="Maintenance">Nodes that must not be made primary.</param>
/// <param name="History">The newest decisions, oldest first, at most <see cref="HistoryLimit"/>.</param>
internal sealed record FormationState(
    FormationId Formation,
    long Version,
    ImmutableArray<NodeId> Voters,
    ImmutableSortedDictionary<PartitionId, View> Views,
    bool Paused,
    ImmutableSortedSet<NodeId> Maintenance,
    ImmutableArray<HistoryEvent> History
)
{
    /// <summary>The whole state is written on every change, so the history must stay short.</summary>
    public const int HistoryLimit = 100;

    /// <summary>The previous voters during a voter change; otherwise empty.</summary>
    public ImmutableArray<NodeId> Previous { get; init; } = [];

    /// <summary>The version at which the latest voter change began; 0 if there was none.</summary>
    public long VotersSince { get; init; }

    /// <summary>A primary that knows only older versions counts the wrong voters, and is granted no lease.</summary>
    public long LeasesNeed { get; init; }

    /// <summary>Null unless the formation is one of two sites.</summary>
    public SiteState? Site { get; init; }

    /// <summary>The protocol level in use, which all members support.</summary>
    public ProtocolLevel Level { get; init; } = ProtocolLevel.Minimum;

    /// <summary>Members sign their messages with the shared secret. Unsigned messages are dropped.</summary>
    public bool IsSigned { get; init; }

    /// <summary>Has no entry for a node that needs none.</summary>
    internal ImmutableSortedDictionary<NodeId, NodeLimits> Limits { get; init; } =
        ImmutableSortedDictionary<NodeId, NodeLimits>.Empty;

    /// <summary>The newest flushes and imports, oldest first. Empty below protocol level 5.</summary>
    internal ImmutableArray<DataEvent> DataEvents { get; init; } = [];

    /// <summary>When a backup was last reported as stored; null if none was.</summary>
    internal WallTime? LastBackup { get; init; }

    /// <summary>The bounds that hold for every node.</summary>
    internal NodeLimits MaxLimits => Limits.Values.Aggregate(default(NodeLimits), (all, one) => all.AtLeast(one));

    internal ImmutableSortedDictionary<NodeId, MemberRecord> Members { get; init; } =
        ImmutableSortedDictionary<NodeId, MemberRecord>.Empty;

    /// <summary>The number of copies of each partition; 0 for one on every data node.</summary>
    internal int Copies { get; init; }

    /// <summary>The copies of each partition once membership changes are complete, including those on nodes that are down.</summary>
    internal int CopyCount =>
        Math.Min(Copies == 0 ? int.MaxValue : Copies, Members.Count(m => m.Value is { Stays: true, HasData: true }));

    internal MemberStage? StageOf(NodeId node) => Members.GetValueOrDefault(node)?.Stage;

    /// <summary>Whether a data node should hold a replica. A joining node waits for explicit placement, so it fills gradually.</summary>
    internal bool Places(NodeId node, View view) =>
        view.Placement.IsEmpty
            ? StageOf(node) is not (MemberStage.Joining or MemberStage.Removed)
            : view.Placement.Contains(node);

    /// <summary>The placement, with "every data node" expanded.</summary>
    internal ImmutableArray<NodeId> NodesOf(View view) =>
        view.Placement.IsEmpty
            ?
            [
                .. Members
                    .Where(m => m.Value.HasData && Places(m.Key, view))
                    .Select(m => m.Key)
                    .Union(view.InSync.Select(r => r.Node))
                    .Order(),
            ]
            : view.Placement;

    /// <summary>Whether a member votes, holds an in-sync replica, or should hold a replica.</summary>
    internal bool DependsOn(NodeId node) =>
        (VoterConfiguration.All.Contains(node) && !Mutant.RemoveVoterEarly)
        || Views.Values.Any(v => v.On(node) is not null || (Members[node].HasData && Places(node, v)));

    public VoterConfiguration VoterConfiguration => new(Voters, Previous);

    public int Majority => MajorityOf(Voters.Length);

    public static int MajorityOf(int voters) => (voters / 2) + 1;

    /// <summary>The partition's view; null for a partition this formation does not have.</summary>
    public View? ViewOf(PartitionId partition) => Views.GetValueOrDefault(partition);

    /// <summary>The view of the next epoch.</summary>
    internal View After(View previous, ReplicaId primary, ImmutableArray<ReplicaId> inSync)
    {
        // A site uses only the epochs of its term, so it reaches a floor by beginning another term.
        var lowest =
            Site is not { } site ? previous.Floor
            : site.IsActive ? site.FirstEpoch
            : default;
        var epoch = lowest > previous.Epoch ? lowest : previous.Epoch.Next;
        return new View(epoch, primary, inSync)
        {
            Follows = Site is { IsActive: false },
            Unclean = previous.Unclean,
            Floor = previous.Floor,
            WritableFrom = previous.WritableFrom,
            Placement = previous.Placement,
            PlacedAt = previous.PlacedAt,
        };
    }

    /// <summary>The next version of the state, with a decision in its history.</summary>
    internal FormationState Next(
        ChangeAuthor author,
        DecisionKind kind,
        string reason = "an operator asked for it",
        PartitionId? partition = null,
        Epoch epoch = default,
        NodeId? from = null,
        NodeId? to = null,
        ImmutableArray<string>? evidence = null
    )
    {
        var what = new HistoryEvent(
            Version + 1,
            author.At,
            author.By,
            kind,
            partition,
            epoch,
            from,
            to,
            reason,
            evidence ?? []
        );
        return this with { Version = Version + 1, History = HistoryFolding.With(this, what) };
    }
}

/// <summary>One decision and why it was taken.</summary>
/// <param name="Version">The state version that applied it.</param>
/// <param name="At">The deciding node's wall clock, for display.</param>
/// <param name="By">The proposing node.</param>
/// <param name="Evidence">The facts behind the decision, one sentence each.</param>
internal sealed record HistoryEvent(
    long Version,
    WallTime At,
    NodeId By,
    DecisionKind Kind,
    PartitionId? Partition,
    Epoch Epoch,
    NodeId? From,
    NodeId? To,
    string Reason,
    ImmutableArray<string> Evidence,
    PhaseTimes? Phases = null
)
{
    /// <summary>The number of further partitions with the same decision. They have no entries of their own.</summary>
    internal int Others { get; init; }

    /// <summary>The reason, with the count of <see cref="Others"/>.</summary>
    internal string Explanation =>
        Others == 0 ? Reason : $"{Reason} (and {Others} more {(Others == 1 ? "partition" : "partitions")})";
}

/// <summary>The durations of the consecutive phases of a failover or switchover, in milliseconds.</summary>
/// <param name="Detected">From the last sign of life to the suspicion; 0 if that is unknown.</param>
/// <param name="Decided">From the suspicion, or the release of the lease, to the committed view.</param>
/// <param name="Promoted">From the committed view's arrival at the new primary to its barrier's commit.</param>
internal sealed record PhaseTimes(double Detected, double Decided, double Promoted)
{
    /// <summary>
    /// Replaces detection in a switchover: from the last admitted request until all admitted writes are committed and on the target.
    /// </summary>
    public double? Drained { get; init; }

    public double Total => (Drained ?? 0) + Detected + Decided + Promoted;
}

internal enum DecisionKind
{
    Created,
    Failover,
    Switchover,
    Forced,
    InSyncAdded,
    InSyncRemoved,
    Paused,
    Resumed,
    MaintenanceEnabled,
    MaintenanceDisabled,
    VoterAdded,
    VoterRemoved,

    /// <summary>An operator forced the promotion of an in-sync replica.</summary>
    ForcedInSync,

    /// <summary>This site became active.</summary>
    SiteActive,

    /// <summary>The other site is active.</summary>
    SiteFollows,

    /// <summary>All members run a newer release: its features are enabled, and older releases cannot join.</summary>
    LevelRaised,

    /// <summary>All members have the secret, so unsigned messages are dropped from now on.</summary>
    SecretRequired,

    /// <summary>An import raised all epochs and versions above those of earlier formations.</summary>
    EpochsRaised,

    /// <summary>An operator has asked to add a node (<c>To</c>), to remove one (<c>From</c>), or both.</summary>
    MembersChanging,
    MemberAdded,
    MemberRemoved,
    CopiesChanged,

    /// <summary>Replicas were added to nodes or dropped from them.</summary>
    ReplicasPlaced,

    /// <summary>An operator rebuilt the formation from one node.</summary>
    Recovered,

    /// <summary>A node (<c>To</c>) has become slow. The entry changes nothing.</summary>
    NodeSlow,

    /// <summary>A slow node (<c>To</c>) has kept up for long enough.</summary>
    NodeSlowCleared,
}
