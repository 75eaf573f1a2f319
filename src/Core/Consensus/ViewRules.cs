using static Failover.Core.Consensus.Change;
using static Failover.Core.Consensus.ChangeResult;

namespace Failover.Core.Consensus;

/// <summary>The rules for a partition's primary, epoch and in-sync set.</summary>
internal static class ViewRules
{
    public static ChangeResult Apply(OfView change, FormationState state, ChangeAuthor author)
    {
        if (state.ViewOf(change.Partition) is not { } view)
            return new Refused($"there is no partition {change.Partition}");
        if (change is Promote repeated && WasApplied(repeated, state, view, author))
            return new Unchanged(state);
        if (view.Epoch != change.Epoch)
            return new Refused($"partition {change.Partition} is in epoch {view.Epoch}, not {change.Epoch}");
        return change switch
        {
            Promote promote => ChangePrimary(promote, state, view, author),
            AddInSync add => Add(add, state, view, author),
            RemoveInSync remove => Remove(remove, state, view, author),
            BeginEpoch begin => Begin(begin, state, view),
        };
    }

    public static ChangeResult AddPhases(RecordPhases change, FormationState state)
    {
        for (var i = state.History.Length - 1; i >= 0; i--)
        {
            var entry = state.History[i];
            if (entry.Partition != change.Partition || entry.Epoch != change.Epoch || !IsPromotion(entry.Kind))
                continue;
            if (entry.Phases is not null)
                return new Unchanged(state);
            var history = state.History.SetItem(i, entry with { Phases = change.Phases });
            return new Next(state with { Version = state.Version + 1, History = history });
        }

        return new Refused("that promotion is no longer in the history");
    }

    public static ChangeResult RaiseFloors(Epoch floor, FormationState state, ChangeAuthor author)
    {
        if (state.Site is { IsActive: false } site)
            return new Refused($"site {site.Active} is active");
        if (floor < RestoredEpochs.First || floor > RestoredEpochs.Last)
            return new Refused($"the clock of {author.By} is not between 2025 and 2112: set it");
        if (state.Views.Values.All(view => view.Floor >= floor))
            return new Unchanged(state);
        var views = state.Views.ToImmutableSortedDictionary(
            v => v.Key,
            v => v.Value.Floor < floor ? v.Value with { Floor = floor } : v.Value
        );
        var next = state with { Views = views };
        return new Next(next.Next(author, DecisionKind.EpochsRaised, "a backup is being imported", epoch: floor));
    }

    private static ChangeResult ChangePrimary(Promote change, FormationState state, View view, ChangeAuthor author)
    {
        var (target, kind) = (change.Target, change.Kind);
        // The policy decided this before it learned of the pause, which the operator was told is in effect.
        if (state.Paused && kind == DecisionKind.Failover)
            return new Refused("automatic failover is paused");
        var inSync = view.Contains(target);
        if (!inSync && kind != DecisionKind.Forced)
            return new Refused($"{target} is not in sync");
        if (!inSync && !state.Places(target.Node, view))
            return new Refused($"{target.Node} no longer holds partition {change.Partition}");
        if (state.Maintenance.Contains(target.Node) && kind is not (DecisionKind.Forced or DecisionKind.ForcedInSync))
            return new Refused($"{target.Node} is in maintenance");
        if (
            inSync
            && change.UnconfirmedAmong is { } known
            && !view.InSync.All(known.Contains)
            && !Mutant.PromoteUncompared
        )
            return new Refused("another replica has since joined the in-sync set");
        // A replica that was not in sync shares no history with the others: they must all resynchronize.
        var survivors = inSync ? Survivors(change, state, view) : [target];
        var previous =
            !inSync || change.MayLackWrites ? AboveLostVersions(state, view, author.Earliest ?? author.At) : view;
        var next = state.After(previous, target, survivors) with { PrimaryRun = change.TargetRun };
        if ((!inSync || change.UnconfirmedAmong is not null) && !Mutant.TrustCommitMark)
            next = next.AsUnclean();
        return new Next(
            With(state, change.Partition, next)
                .Next(
                    author,
                    kind,
                    change.Reason,
                    change.Partition,
                    next.Epoch,
                    view.Primary.Node,
                    target.Node,
                    change.Evidence
                )
        );
    }

    /// <summary>
    /// A retained replica stays eligible, but the new primary cannot commit its barrier until that replica returns or another replaces
    /// it. So a partition without a spare copy retains none, and serves reads.
    /// </summary>
    private static ImmutableArray<ReplicaId> Survivors(Promote change, FormationState state, View view)
    {
        var leaving = view.InSync.Where(r => r != change.Target && change.Lost.Contains(r)).ToArray();
        var (copies, remaining) = (state.CopyCount, view.InSync.Length - leaving.Length);
        var minimum = InSyncMinimum.Of(change.MinInSync, copies);
        var needed = copies > minimum && !Mutant.DropEligible ? minimum - remaining : 0;
        return view.InSync.RemoveRange(leaving.Except(leaving.Where(change.Retainable.Contains).Take(needed)));
    }

    /// <summary>A following site issues no versions.</summary>
    private static View AboveLostVersions(FormationState state, View view, WallTime now)
    {
        if (state.Site is { IsActive: false } || Mutant.ReissueVersions)
            return view;
        var floor = RestoredEpochs.Above(view.IsBelowFloor ? view.Floor : view.Epoch, now);
        return view with { Floor = floor, WritableFrom = floor };
    }

    /// <summary>Whether the promotion was already applied, in a round whose replies were lost.</summary>
    private static bool WasApplied(Promote change, FormationState state, View view, ChangeAuthor author)
    {
        if (view.Epoch <= change.Epoch)
            return false;
        var own = state.History.Where(e => e.Partition == change.Partition && e.Epoch > change.Epoch).ToArray();
        // After a decision about many partitions the history may not list this one. Then the view shows the outcome.
        return own.All(e => !IsPromotion(e.Kind)) && state.Views.Count > HistoryFolding.MaxSimilar
            ? (view.Epoch == change.Epoch.Next || view.Epoch == view.WritableFrom)
                && view.Primary == change.Target
                && view.PrimaryRun == change.TargetRun
            : own.Any(e => (e.Kind, e.To, e.At, e.By) == (change.Kind, change.Target.Node, author.At, author.By));
    }

    private static ChangeResult Add(AddInSync change, FormationState state, View view, ChangeAuthor author)
    {
        var (partition, epoch, replica) = change;
        if (view.Contains(replica))
            return new Unchanged(state);
        if ((view.PlacedAt != change.PlacedAt || !state.Places(replica.Node, view)) && !Mutant.AddUnplaced)
            return new Refused("the placement changed concurrently");
        var next = With(state, partition, view.With(replica));
        var reason = $"{replica.Node} has caught up";
        return new Next(next.Next(author, DecisionKind.InSyncAdded, reason, partition, epoch, to: replica.Node));
    }

    private static ChangeResult Remove(RemoveInSync change, FormationState state, View view, ChangeAuthor author)
    {
        var (partition, epoch, replica, reason) = change;
        if (view.Primary == replica)
            return new Refused("a primary cannot leave its own in-sync set");
        if (!view.Contains(replica))
            return new Unchanged(state);
        if (view.InSync.Length <= change.MinInSync)
            return new Refused($"fewer than {change.MinInSync} replicas would be in sync");
        var next = With(state, partition, view.Without(replica));
        return new Next(next.Next(author, DecisionKind.InSyncRemoved, reason, partition, epoch, from: replica.Node));
    }

    private static Next Begin(BeginEpoch change, FormationState state, View view)
    {
        var inSync = change.Alone ? [view.Primary] : view.InSync;
        var next = state.After(view, view.Primary, inSync) with { PrimaryRun = change.Run };
        return new(With(state, change.Partition, next) with { Version = state.Version + 1 });
    }

    private static FormationState With(FormationState state, PartitionId partition, View view) =>
        state with
        {
            Views = state.Views.SetItem(partition, view),
        };

    private static bool IsPromotion(DecisionKind kind) =>
        kind is DecisionKind.Failover or DecisionKind.Switchover or DecisionKind.Forced or DecisionKind.ForcedInSync;
}
