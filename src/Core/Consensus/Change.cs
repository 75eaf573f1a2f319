using System.Diagnostics;
using Failover.Core.Membership;

namespace Failover.Core.Consensus;

/// <summary>
/// A conditional change of the formation state. It may be applied to a later state than its proposer saw, so each change carries its
/// preconditions.
/// </summary>
internal abstract partial record Change
{
    private Change() { }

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

    private ChangeResult Decide(FormationState? current, ChangeAuthor author) =>
        (this, current) switch
        {
            (Confirm, _) => new ChangeResult.Unchanged(current),
            (Create create, null) => create.Initial(author),
            (Create, _) => new ChangeResult.Refused("the formation already exists"),
            (_, null) => new ChangeResult.Refused("no formation exists yet"),
            (RaiseLevel change, { } state) => change.Apply(state, author),
            (RequireSignatures, { } state) => RequireSignatures.Apply(state, author),
            (RecordLimits change, { } state) => change.Apply(state),
            (RecordSlowness change, { } state) => change.Apply(state, author),
            (RaiseEpochs change, { } state) => change.Apply(state, author),
            (OfMembers change, { } state) => change.Apply(state, author),
            (SetPaused change, { } state) => change.Apply(state, author),
            (SetMaintenance change, { } state) => change.Apply(state, author),
            (OfVoters change, { } state) => change.Apply(state, author),
            (SettleVoters, { } state) => SettleVoters.Apply(state),
            (OfView change, { } state) => change.Apply(state, author),
            (RecordPhases change, { } state) => change.Apply(state),
            (JoinSites change, { } state) => change.Apply(state, author),
            (OfSite change, { } state) => change.Apply(state, author),
            _ => throw new UnreachableException($"Unhandled change: {this}"),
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

        internal ChangeResult Initial(ChangeAuthor author)
        {
            var empty = new FormationState(Formation, 0, Voters, Views, false, [], [])
            {
                Level = Level,
                IsSigned = IsSigned,
                Members = Members,
                Copies = Copies,
            };
            var first = Views.Count == 1 ? Views.Values.First().Primary.Node : (NodeId?)null;
            return new ChangeResult.Next(
                empty.Next(author, DecisionKind.Created, "a new formation", epoch: new Epoch(1), to: first)
            );
        }
    }

    /// <summary>A change of one partition's view. It is refused if the epoch has changed.</summary>
    public abstract record OfView(PartitionId Partition, Epoch Epoch) : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author)
        {
            if (state.ViewOf(Partition) is not { } view)
                return new ChangeResult.Refused($"there is no partition {Partition}");
            if (IsIn(state, author))
                return new ChangeResult.Unchanged(state);
            if (view.Epoch != Epoch)
                return new ChangeResult.Refused($"partition {Partition} is in epoch {view.Epoch}, not {Epoch}");
            return Apply(state, view, author);
        }

        private protected abstract ChangeResult Apply(FormationState state, View view, ChangeAuthor author);

        /// <summary>Whether this change was already applied, in a round whose replies were lost.</summary>
        private protected virtual bool IsIn(FormationState state, ChangeAuthor author) => false;

        private protected ChangeResult Committed(
            FormationState state,
            View next,
            ChangeAuthor author,
            DecisionKind kind,
            NodeId? from,
            NodeId? to,
            string reason,
            ImmutableArray<string> evidence
        ) =>
            new ChangeResult.Next(
                (state with { Views = state.Views.SetItem(Partition, next) }).Next(
                    author,
                    kind,
                    reason,
                    Partition,
                    next.Epoch,
                    from,
                    to,
                    evidence
                )
            );
    }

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

        private protected override ChangeResult Apply(FormationState state, View view, ChangeAuthor author)
        {
            // The policy decided this before it learned of the pause, which the operator was told is in effect.
            if (state.Paused && Kind == DecisionKind.Failover)
                return new ChangeResult.Refused("automatic failover is paused");
            var inSync = view.Contains(Target);
            if (!inSync && Kind != DecisionKind.Forced)
                return new ChangeResult.Refused($"{Target} is not in sync");
            if (!inSync && !state.Places(Target.Node, view))
                return new ChangeResult.Refused($"{Target.Node} no longer holds partition {Partition}");
            if (
                state.Maintenance.Contains(Target.Node)
                && Kind is not (DecisionKind.Forced or DecisionKind.ForcedInSync)
            )
                return new ChangeResult.Refused($"{Target.Node} is in maintenance");
            if (
                inSync
                && UnconfirmedAmong is { } known
                && !view.InSync.All(known.Contains)
                && !Mutant.PromoteUncompared
            )
                return new ChangeResult.Refused("another replica has since joined the in-sync set");
            // A replica that was not in sync shares no history with the others: they must all resynchronize.
            var survivors = inSync ? Survivors(state, view) : [Target];
            var previous =
                !inSync || MayLackWrites ? AboveLostVersions(state, view, author.Earliest ?? author.At) : view;
            var next = state.After(previous, Target, survivors) with { PrimaryRun = TargetRun };
            if ((!inSync || UnconfirmedAmong is not null) && !Mutant.TrustCommitMark)
                next = next.AsUnclean();
            return Committed(state, next, author, Kind, view.Primary.Node, Target.Node, Reason, Evidence);
        }

        /// <summary>
        /// A retained replica stays eligible, but the new primary cannot commit its barrier until that replica returns or another
        /// replaces it. So a partition without a spare copy retains none, and serves reads.
        /// </summary>
        private ImmutableArray<ReplicaId> Survivors(FormationState state, View view)
        {
            var leaving = view.InSync.Where(r => r != Target && Lost.Contains(r)).ToArray();
            var (copies, remaining) = (state.CopyCount, view.InSync.Length - leaving.Length);
            var minimum = InSyncMinimum.Of(MinInSync, copies);
            var needed = copies > minimum && !Mutant.DropEligible ? minimum - remaining : 0;
            return view.InSync.RemoveRange(leaving.Except(leaving.Where(Retainable.Contains).Take(needed)));
        }

        /// <summary>A following site issues no versions.</summary>
        private static View AboveLostVersions(FormationState state, View view, WallTime now)
        {
            if (state.Site is { IsActive: false } || Mutant.ReissueVersions)
                return view;
            var floor = RestoredEpochs.Above(view.IsBelowFloor ? view.Floor : view.Epoch, now);
            return view with { Floor = floor, WritableFrom = floor };
        }

        /// <summary>Whether both have the same effect, ignoring reasons and evidence.</summary>
        public bool IsSameAs(Promote other) =>
            (Partition, Epoch, Target, Kind) == (other.Partition, other.Epoch, other.Target, other.Kind);

        private protected override bool IsIn(FormationState state, ChangeAuthor author)
        {
            var view = state.Views[Partition];
            if (view.Epoch <= Epoch)
                return false;
            var own = state.History.Where(entry => entry.Partition == Partition && entry.Epoch > Epoch).ToArray();
            // After a decision about many partitions the history may not list this one. Then the view shows the outcome.
            return own.All(entry => !IsPromotion(entry.Kind)) && state.Views.Count > HistoryFolding.MaxSimilar
                ? (view.Epoch == Epoch.Next || view.Epoch == view.WritableFrom)
                    && view.Primary == Target
                    && view.PrimaryRun == TargetRun
                : own.Any(entry =>
                    (entry.Kind, entry.To, entry.At, entry.By) == (Kind, Target.Node, author.At, author.By)
                );
        }
    }

    /// <summary>Adds a replica that has every acknowledged write to the in-sync set.</summary>
    public sealed record AddInSync(PartitionId Partition, Epoch Epoch, ReplicaId Replica) : OfView(Partition, Epoch)
    {
        /// <summary>The placement version under which the replica was known to be in sync.</summary>
        internal long PlacedAt { get; init; }

        private protected override ChangeResult Apply(FormationState state, View view, ChangeAuthor author) =>
            view.Contains(Replica) ? new ChangeResult.Unchanged(state)
            : (view.PlacedAt != PlacedAt || !state.Places(Replica.Node, view)) && !Mutant.AddUnplaced
                ? new ChangeResult.Refused("the placement changed concurrently")
            : Committed(
                state,
                view.With(Replica),
                author,
                DecisionKind.InSyncAdded,
                null,
                Replica.Node,
                $"{Replica.Node} has caught up",
                []
            );
    }

    /// <summary>The primary stops waiting for a replica.</summary>
    public sealed record RemoveInSync(PartitionId Partition, Epoch Epoch, ReplicaId Replica, string Reason)
        : OfView(Partition, Epoch)
    {
        /// <summary>How many replicas must remain. The set may have shrunk since the primary last saw it.</summary>
        internal int MinInSync { get; init; } = 1;

        private protected override ChangeResult Apply(FormationState state, View view, ChangeAuthor author)
        {
            if (view.Primary == Replica)
                return new ChangeResult.Refused("a primary cannot leave its own in-sync set");
            if (view.Contains(Replica) && view.InSync.Length <= MinInSync)
                return new ChangeResult.Refused($"fewer than {MinInSync} replicas would be in sync");
            return view.Contains(Replica)
                ? Committed(
                    state,
                    view.Without(Replica),
                    author,
                    DecisionKind.InSyncRemoved,
                    Replica.Node,
                    null,
                    Reason,
                    []
                )
                : new ChangeResult.Unchanged(state);
        }
    }

    /// <summary>Switches automatic failover off or on.</summary>
    public sealed record SetPaused(bool Paused) : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.Paused == Paused
                ? new ChangeResult.Unchanged(state)
                : new ChangeResult.Next(
                    (state with { Paused = Paused }).Next(author, Paused ? DecisionKind.Paused : DecisionKind.Resumed)
                );
    }

    /// <summary>Excludes a node from the candidates for primary, or includes it again.</summary>
    public sealed record SetMaintenance(NodeId Node, bool Enabled) : Change
    {
        internal ChangeResult Apply(FormationState state, ChangeAuthor author) =>
            state.Maintenance.Contains(Node) == Enabled
                ? new ChangeResult.Unchanged(state)
                : new ChangeResult.Next(
                    (
                        state with
                        {
                            Maintenance = Enabled ? state.Maintenance.Add(Node) : state.Maintenance.Remove(Node),
                        }
                    ).Next(
                        author,
                        Enabled ? DecisionKind.MaintenanceEnabled : DecisionKind.MaintenanceDisabled,
                        to: Node
                    )
                );
    }

    /// <summary>Adds the phase durations to a promotion's history entry, once the new primary can acknowledge writes.</summary>
    public sealed record RecordPhases(PartitionId Partition, Epoch Epoch, PhaseTimes Phases) : Change
    {
        internal ChangeResult Apply(FormationState state)
        {
            for (var i = state.History.Length - 1; i >= 0; i--)
            {
                var entry = state.History[i];
                if (entry.Partition != Partition || entry.Epoch != Epoch || !IsPromotion(entry.Kind))
                    continue;
                return entry.Phases is not null
                    ? new ChangeResult.Unchanged(state)
                    : new ChangeResult.Next(
                        state with
                        {
                            Version = state.Version + 1,
                            History = state.History.SetItem(i, entry with { Phases = Phases }),
                        }
                    );
            }

            return new ChangeResult.Refused("that promotion is no longer in the history");
        }
    }

    private static bool IsPromotion(DecisionKind kind) =>
        kind is DecisionKind.Failover or DecisionKind.Switchover or DecisionKind.Forced or DecisionKind.ForcedInSync;
}

/// <param name="At">The proposer's wall clock.</param>
/// <param name="By">The proposing node.</param>
internal sealed record ChangeAuthor(WallTime At, NodeId By)
{
    /// <summary>A lower bound on the wall time that one wrong clock cannot raise; null if the proposer has none.</summary>
    internal WallTime? Earliest { get; init; }
}

internal abstract record ChangeResult
{
    private ChangeResult() { }

    public sealed record Next(FormationState State) : ChangeResult;

    /// <summary>The state already satisfies the change.</summary>
    public sealed record Unchanged(FormationState? State) : ChangeResult;

    public sealed record Refused(string Reason) : ChangeResult;
}
