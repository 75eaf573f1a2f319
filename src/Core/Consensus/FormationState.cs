using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Consensus;

/// <summary>The one value in the view register: everything the formation has agreed on besides the data itself.</summary>
/// <param name="Formation">Chosen once, when the first state was committed.</param>
/// <param name="Version">Grows by one with every committed change.</param>
/// <param name="Voters">The nodes whose acceptors form majorities, ordered.</param>
/// <param name="Views">One view per partition.</param>
/// <param name="Paused">Automatic failover is switched off; nothing else is.</param>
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
    /// <summary>How many decisions the state remembers: it is written whole on every change, so it must stay small.</summary>
    public const int HistoryLimit = 100;

    /// <summary>The voters before the change of voters that is under way; empty when there is none.</summary>
    public ImmutableArray<NodeId> Previous { get; init; } = [];

    /// <summary>The version with which the newest change of the voters began; 0 before the first.</summary>
    public long VotersSince { get; init; }

    /// <summary>A primary that knows no version as new as this counts the wrong voters: it is granted no lease.</summary>
    public long LeasesNeed { get; init; }

    /// <summary>Null unless the formation is one of two sites.</summary>
    public SiteState? Site { get; init; }

    /// <summary>The protocol level between the members: all of their programs know it.</summary>
    public ProtocolLevel Level { get; init; } = ProtocolLevel.Minimum;

    /// <summary>Every member signs what it says with the secret that they share: nothing else is heard.</summary>
    public bool IsSigned { get; init; }

    /// <summary>Has no entry for a node that needs none.</summary>
    internal ImmutableSortedDictionary<NodeId, NodeLimits> Limits { get; init; } =
        ImmutableSortedDictionary<NodeId, NodeLimits>.Empty;

    /// <summary>The bounds that hold for every node.</summary>
    internal NodeLimits MaxLimits => Limits.Values.Aggregate(default(NodeLimits), (all, one) => all.AtLeast(one));

    internal ImmutableSortedDictionary<NodeId, MemberRecord> Members { get; init; } =
        ImmutableSortedDictionary<NodeId, MemberRecord>.Empty;

    /// <summary>On how many data nodes each partition is kept; 0 for all.</summary>
    internal int Copies { get; init; }

    /// <summary>How many copies each partition has once the members' changes are complete, including those on nodes that are down.</summary>
    internal int CopyCount =>
        Math.Min(Copies == 0 ? int.MaxValue : Copies, Members.Count(m => m.Value is { Stays: true, HasData: true }));

    internal MemberStage? StageOf(NodeId node) => Members.GetValueOrDefault(node)?.Stage;

    /// <summary>Whether a data node is to keep a replica. A joining one waits until it is placed, so that it is filled gradually.</summary>
    internal bool Places(NodeId node, View view) =>
        view.Placement.IsEmpty
            ? StageOf(node) is not (MemberStage.Joining or MemberStage.Removed)
            : view.Placement.Contains(node);

    /// <summary>The placement, with "every data node" spelled out.</summary>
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

    /// <summary>Whether a member votes or is to keep a replica.</summary>
    internal bool DependsOn(NodeId node) =>
        (VoterConfiguration.All.Contains(node) && !Mutant.RemoveVoterEarly)
        || Views.Values.Any(v => v.On(node) is not null || (Members[node].HasData && Places(node, v)));

    /// <summary>Whose majority decides.</summary>
    public VoterConfiguration VoterConfiguration => new(Voters, Previous);

    public int Majority => MajorityOf(Voters.Length);

    public static int MajorityOf(int voters) => (voters / 2) + 1;

    /// <summary>The partition's view; null for a partition this formation does not have.</summary>
    public View? ViewOf(PartitionId partition) => Views.GetValueOrDefault(partition);

    /// <summary>The view of the epoch that follows.</summary>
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
/// <param name="Version">The state's version that carried it out.</param>
/// <param name="At">The decider's wall clock, for people.</param>
/// <param name="By">The node whose proposal it was.</param>
/// <param name="Evidence">The facts that it was decided on, a sentence each.</param>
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
    /// <summary>For how many more partitions the same was decided. They have no entries of their own.</summary>
    internal int Others { get; init; }

    /// <summary>The reason, with the count of <see cref="Others"/>.</summary>
    internal string Explanation =>
        Others == 0 ? Reason : $"{Reason} (and {Others} more {(Others == 1 ? "partition" : "partitions")})";
}

/// <summary>How long the steps of a failover or switchover took, in milliseconds, each from the end of the one before.</summary>
/// <param name="Detected">From the last sign of life to the suspicion.</param>
/// <param name="Decided">From the suspicion, or the release of the lease, to the committed view.</param>
/// <param name="Promoted">From the committed view's arrival at the new primary to its barrier's commit.</param>
internal sealed record PhaseTimes(double Detected, double Decided, double Promoted)
{
    /// <summary>
    /// Of a switchover, which begins with it instead of a detection: from the last request that was admitted until all that
    /// was is committed, and the target holds it.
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

    /// <summary>An operator forced it, and the replica that was promoted was in sync: nothing was lost, and nothing failed over by itself.</summary>
    ForcedInSync,

    /// <summary>Of two sites, this one became the active one.</summary>
    SiteActive,

    /// <summary>Of two sites, the other one is active.</summary>
    SiteFollows,

    /// <summary>All members run a newer release: what it adds is used from now on, and no older one can join.</summary>
    LevelRaised,

    /// <summary>All members know the secret: nobody without it is heard from now on.</summary>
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
