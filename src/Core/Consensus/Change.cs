using Failover.Core.Membership;
using Failover.Core.Sites;

namespace Failover.Core.Consensus;

/// <summary>
/// A conditional change of the formation state. It may be applied to a later state than its proposer saw, so each change carries its
/// preconditions. The <c>Rules</c> types check them and compute the next state.
/// </summary>
internal closed record Change
{
    /// <summary>The operator who requested it, if any.</summary>
    internal string? By { get; init; }

    /// <summary>The partition whose view or history it changes, if it changes nothing else.</summary>
    public PartitionId? OnlyPartition =>
        this switch
        {
            OfView change => change.Partition,
            RecordPhases change => change.Partition,
            _ => null,
        };

    /// <summary>Applies this change to <paramref name="current"/>; pure.</summary>
    /// <param name="current">Null before a formation exists.</param>
    /// <param name="author">Recorded in the history.</param>
    public ChangeResult ApplyTo(FormationState? current, ChangeAuthor author)
    {
        var result = Decide(current, author);
        if (By is null || result is not ChangeResult.Next { State: { History: [.., var last] } next })
            return result;
        var signed = last with { Evidence = last.Evidence.AddRange(EvidenceOf(By)) };
        return last.Version == next.Version
            ? new ChangeResult.Next(next with { History = next.History.SetItem(next.History.Length - 1, signed) })
            : result;
    }

    /// <summary>The history line that names the operator.</summary>
    internal static ImmutableArray<string> EvidenceOf(string? by) => by is null ? [] : [$"requested by {by}"];

    private ChangeResult Decide(FormationState? state, ChangeAuthor author) =>
        state is null
            ? this switch
            {
                Confirm => new ChangeResult.Unchanged(null),
                Create change => FormationRules.Bootstrap(change, author),
                _ => new ChangeResult.Refused("no formation exists yet"),
            }
            : this switch
            {
                Confirm => new ChangeResult.Unchanged(state),
                Create change when change.Formation == state.Formation => new ChangeResult.Unchanged(state),
                Create => new ChangeResult.Refused("the formation already exists"),
                OfFormation change => FormationRules.Apply(change, state, author),
                OfView change => ViewRules.Apply(change, state, author),
                RecordPhases change => ViewRules.AddPhases(change, state),
                RaiseEpochs change => ViewRules.RaiseFloors(change.Floor, state, author),
                OfMembers change => MemberRules.Apply(change, state, author),
                OfVoters change => VoterRules.Begin(change, state, author),
                SettleVoters => VoterRules.Settle(state),
                JoinSites change => SiteRules.Join(change, state, author),
                OfSite change => SiteRules.Apply(change, state, author),
            };

    /// <summary>Changes nothing: a linearizable read of the register.</summary>
    public sealed record Confirm : Change;

    /// <summary>Bootstraps the formation.</summary>
    /// <param name="Views">The first view of every partition, all in epoch 1.</param>
    public sealed record Create(
        FormationId Formation,
        ImmutableArray<NodeId> Voters,
        ImmutableSortedDictionary<PartitionId, View> Views
    ) : Change
    {
        /// <summary>The newest level that all initial members support.</summary>
        public ProtocolLevel Level { get; init; } = ProtocolLevel.Minimum;

        /// <summary>All initial members have the secret.</summary>
        public bool IsSigned { get; init; }

        internal ImmutableSortedDictionary<NodeId, MemberRecord> Members { get; init; } =
            ImmutableSortedDictionary<NodeId, MemberRecord>.Empty;

        internal int Copies { get; init; }
    }

    /// <summary>A change of the formation's settings, or of what it notes about a node.</summary>
    public closed record OfFormation : Change;

    /// <summary>All members support this level. Irreversible: older releases are rejected from now on.</summary>
    public sealed record RaiseLevel(ProtocolLevel To) : OfFormation
    {
        /// <summary>Identifies the voter list that was checked. A voter added since then may run an older release.</summary>
        internal long? VotersSince { get; init; }
    }

    /// <summary>All members sign their messages.</summary>
    public sealed record RequireSignatures : OfFormation;

    /// <summary>Switches automatic failover off or on.</summary>
    public sealed record SetPaused(bool Paused) : OfFormation;

    /// <summary>Excludes a node from the candidates for primary, or includes it again.</summary>
    public sealed record SetMaintenance(NodeId Node, bool Enabled) : OfFormation;

    /// <summary>A node replaces its own limits. This is routine, so the history omits it.</summary>
    public sealed record RecordLimits(NodeId Node, NodeLimits Limits) : OfFormation;

    /// <summary>Notes clients' flushes and imports. Nothing depends on them.</summary>
    public sealed record RecordDataEvents(ImmutableArray<DataEvent> Events) : OfFormation
    {
        /// <summary>A random number, which keeps a retry from counting the events again.</summary>
        public required long Batch { get; init; }
    }

    /// <summary>Notes that a backup has been stored. This is routine, so the history omits it.</summary>
    public sealed record RecordBackup : OfFormation;

    /// <summary>Notes in the history that a node is slow, or has recovered. Nothing depends on the entry.</summary>
    /// <param name="Evidence">Null if the node has recovered.</param>
    public sealed record RecordSlowness(NodeId Node, string? Evidence) : OfFormation
    {
        public bool IsIn(FormationState state)
        {
            var last = state.History.LastOrDefault(entry =>
                entry.Kind is DecisionKind.NodeSlow or DecisionKind.NodeSlowCleared && entry.To == Node
            );
            return (last?.Kind == DecisionKind.NodeSlow) == (Evidence is not null);
        }
    }

    /// <summary>Adds what a former primary knows about its failure to the evidence of the failovers away from it.</summary>
    /// <param name="After">Decisions up to this version are left alone.</param>
    public sealed record ExplainFailovers(NodeId From, long After, string Evidence) : OfFormation
    {
        public bool Concerns(HistoryEvent entry) =>
            entry.Kind == DecisionKind.Failover
            && entry.From == From
            && entry.Version > After
            && !entry.Evidence.Contains(Evidence);
    }

    /// <summary>A change of one partition's view. It is refused if the epoch has changed.</summary>
    public closed record OfView(PartitionId Partition, Epoch Epoch) : Change;

    /// <summary>Makes another replica the primary, in the next epoch.</summary>
    /// <param name="Kind">
    /// Failover, switchover or a forced kind. Only <see cref="DecisionKind.Forced"/> may promote a replica that is not in sync, and only
    /// the forced kinds one in maintenance.
    /// </param>
    /// <param name="Lost">Replicas that leave the in-sync set: the failed primary, and others known to be down.</param>
    public sealed record Promote(
        PartitionId Partition,
        Epoch Epoch,
        ReplicaId Target,
        DecisionKind Kind,
        ImmutableArray<ReplicaId> Lost,
        string Reason,
        ImmutableArray<string> Evidence
    ) : OfView(Partition, Epoch)
    {
        /// <inheritdoc cref="View.PrimaryRun"/>
        internal Incarnation TargetRun { get; init; }

        /// <summary>
        /// The in-sync set that the policy saw. Set only if the target has restarted, and no primary has confirmed its log since. A
        /// replica added to the set later may have writes that the target has lost.
        /// </summary>
        internal ImmutableArray<ReplicaId>? UnconfirmedAmong { get; init; }

        /// <summary>The target is in sync, but nothing proves that its disk has kept every acknowledged write.</summary>
        internal bool MayLackWrites { get; init; }

        /// <summary>The target's <c>min-in-sync</c> setting.</summary>
        internal int MinInSync { get; init; } = 1;

        /// <summary>Those of <see cref="Lost"/> that may return with their data. They stay as far as the minimum needs them.</summary>
        internal ImmutableArray<ReplicaId> Retainable { get; init; } = [];

        /// <summary>Whether both have the same effect, ignoring reasons and evidence.</summary>
        public bool IsSameAs(Promote other) =>
            (Partition, Epoch, Target, Kind) == (other.Partition, other.Epoch, other.Target, other.Kind);
    }

    /// <summary>Adds a replica that has every acknowledged write to the in-sync set.</summary>
    public sealed record AddInSync(PartitionId Partition, Epoch Epoch, ReplicaId Replica) : OfView(Partition, Epoch)
    {
        /// <summary>The placement version under which the replica was known to be in sync.</summary>
        internal long PlacedAt { get; init; }
    }

    /// <summary>The primary stops waiting for a replica.</summary>
    public sealed record RemoveInSync(PartitionId Partition, Epoch Epoch, ReplicaId Replica, string Reason)
        : OfView(Partition, Epoch)
    {
        /// <summary>How many replicas must remain. The set may have shrunk since the primary last saw it.</summary>
        internal int MinInSync { get; init; } = 1;
    }

    /// <summary>The same primary begins a new epoch, after a change of its site's role, a log replacement or a restore.</summary>
    /// <param name="Alone">The other replicas leave the in-sync set and must resynchronize.</param>
    public sealed record BeginEpoch(PartitionId Partition, Epoch Epoch, bool Alone) : OfView(Partition, Epoch)
    {
        /// <inheritdoc cref="View.PrimaryRun"/>
        internal Incarnation Run { get; init; }
    }

    /// <summary>Adds the phase durations to a promotion's history entry, once the new primary can acknowledge writes.</summary>
    public sealed record RecordPhases(PartitionId Partition, Epoch Epoch, PhaseTimes Phases) : Change;

    /// <summary>Asks every primary to begin an epoch of at least <paramref name="Floor"/>. Logs and in-sync sets stay as they are.</summary>
    public sealed record RaiseEpochs(Epoch Floor) : Change;

    /// <summary>A change of the members, or of the replicas that they hold.</summary>
    public closed record OfMembers : Change;

    /// <summary>Admits a running node, or updates its zone and roles. This is routine, so the history omits it.</summary>
    public sealed record RecordMember(NodeId Node, NodeProfile Profile) : OfMembers;

    /// <summary>An operator adds a node, removes one, or does both to replace one.</summary>
    public sealed record ChangeMembers((NodeId Node, NodeProfile Profile)? Add, NodeId? Remove) : OfMembers
    {
        /// <summary>The state in which the removal was checked. It is refused if another member has begun to leave since.</summary>
        public FormationState? Checked { get; init; }
    }

    /// <summary>The node has received its replicas.</summary>
    public sealed record FinishJoin(NodeId Node) : OfMembers;

    /// <summary>Nothing depends on the node any more, so it may be shut down.</summary>
    public sealed record FinishRemoval(NodeId Node) : OfMembers;

    /// <param name="Copies">0: one on every data node.</param>
    public sealed record SetCopies(int Copies) : OfMembers;

    /// <summary>Executes the steps whose conditions still hold. The planner proposes the others again if they are still needed.</summary>
    public sealed record Place(ImmutableArray<PlacementStep> Steps, string Reason) : OfMembers;

    /// <summary>The first step of a voter change: from now on majorities of both lists are needed.</summary>
    public closed record OfVoters(NodeId Node) : Change;

    public sealed record AddVoter(NodeId Node) : OfVoters(Node);

    /// <summary>The node stops voting, but keeps its data and its other roles.</summary>
    public sealed record RemoveVoter(NodeId Node) : OfVoters(Node);

    /// <summary>
    /// The next step of a voter change: first invalidate the leases that count only the previous list, then drop that list.
    /// </summary>
    public sealed record SettleVoters : Change;

    /// <summary>The formation becomes one of two sites.</summary>
    /// <param name="Pair">Null if this is the first site.</param>
    public sealed record JoinSites(string Name, long Term, string Active, FormationId? Pair) : Change
    {
        /// <inheritdoc cref="SiteState.Witness"/>
        internal AgreedWitness? Witness { get; init; }

        /// <inheritdoc cref="SiteState.OddTerms"/>
        internal bool? OddTerms { get; init; }
    }

    /// <summary>A change of <see cref="FormationState.Site"/>. It is refused unless the formation is one of two sites.</summary>
    public closed record OfSite : Change;

    /// <summary>Grants the active site a lease. If the term is newer, this site becomes a follower.</summary>
    public sealed record GrantSite(string To, long Term, FormationId Pair) : OfSite
    {
        /// <inheritdoc cref="SiteState.Witness"/>
        internal AgreedWitness? Witness { get; init; }

        /// <summary>The requesting node's <c>site.takeover-after</c>; null if it sent none.</summary>
        internal TimeSpan? Duration { get; init; }

        /// <inheritdoc cref="SiteState.OtherStopsWithin"/>
        internal TimeSpan? StopsWithin { get; init; }
    }

    /// <summary>This site becomes active.</summary>
    /// <param name="IfGrants">The expected grant count: a newer grant cancels the takeover. Null skips the check.</param>
    public sealed record TakeSite(long Term, long? IfGrants, string Reason) : OfSite
    {
        /// <summary>Replaces the agreed witness, in a forced takeover.</summary>
        internal AgreedWitness? Witness { get; init; }
    }

    /// <summary>One step of a witness change. It counts as a grant, which cancels a takeover through the previous witness.</summary>
    public sealed record AgreeOnWitness(long Term, AgreedWitness? From, AgreedWitness To) : OfSite;

    /// <summary>Drops an expired site lease, which a restarted node would otherwise wait for again.</summary>
    public sealed record ReleaseLease(SiteLease Lease) : OfSite;

    /// <summary>The active site hands over: it stops serving, and the other site may begin the next term.</summary>
    public sealed record CedeSite(string To) : OfSite;
}

/// <param name="At">The proposer's wall clock.</param>
/// <param name="By">The proposing node.</param>
internal sealed record ChangeAuthor(WallTime At, NodeId By)
{
    /// <summary>A lower bound on the wall time that one wrong clock cannot raise; null if the proposer has none.</summary>
    internal WallTime? Earliest { get; init; }
}
