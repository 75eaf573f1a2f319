using Failover.Core.Sites;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Saves entries that conflict with the primary's log. This log may hold the only copy of an acknowledged write.</summary>
internal static class DivergedEntries
{
    /// <summary>
    /// Whether entries after <paramref name="shared"/> may have been acknowledged to a client. The commit position lags, so it cannot
    /// rule that out. A cleanly promoted primary, however, had every acknowledged entry.
    /// </summary>
    /// <param name="replacedIn">The epoch of the primary's entry that replaces them, if known.</param>
    public static bool MayBeAcknowledged(ReplicaContext context, long shared, Epoch? replacedIn) =>
        shared < context.Data.Commit
        || context.View.MayBeUnclean(
            after: context.Log.PositionAt(shared + 1).Epoch,
            through: replacedIn > context.Log.Last.Epoch ? replacedIn.Value : context.Epoch
        );

    /// <summary>Sets aside what a snapshot with this position and these epochs is about to replace.</summary>
    public static void SetAside(ReplicaContext context, Position at, ImmutableArray<EpochStart> epochs)
    {
        var log = context.Log;
        var shared = new ReplicatedLog(at, epochs).SharedWith(log.Epochs, log.Last);
        if (context.View.Follows)
        {
            SetAside(context, SiteState.TermOf(shared.Epoch) == 0 ? 0 : shared.Sequence);
            return;
        }

        var replacedIn = epochs.FirstOrDefault(e => e.First > shared.Sequence).Epoch;
        if (shared.Sequence < log.Last.Sequence && MayBeAcknowledged(context, shared.Sequence, replacedIn))
            SetAside(context, shared.Sequence);
        if (shared.Sequence < context.Data.Commit)
            context.Emit(new ReplicaEffect.Lost(context.Data.Commit - shared.Sequence));
    }

    /// <summary>Sets aside the entries after <paramref name="shared"/> for an operator.</summary>
    public static void SetAside(ReplicaContext context, long shared)
    {
        var (log, map) = (context.Log, context.Data.Entries);
        if (shared >= log.Last.Sequence || Mutant.DropTail || Mutant.DiscardContradicted)
            return;

        var start = Math.Max(shared, log.Start.Sequence);
        var entries = start < log.Last.Sequence ? log.Slice(start + 1, int.MaxValue, int.MaxValue) : [];
        var (after, through) = (log.VersionAt(shared), log.VersionAt(start));
        var written = start > shared ? map.LiveItems.Where(i => i.Version > after && i.Version <= through) : [];
        var tail = new DivergedTail(
            context.Options.Partition,
            after,
            [
                .. written
                    .OrderBy(i => i.Version)
                    .Select(i => KeyValuePair.Create(new Bytes(i.Key.Span.ToArray()), i.ViewAt(map.Time))),
            ],
            [.. entries.Where(e => e.Command is not Command.Barrier)]
        )
        {
            Final = map.Time > 0 || entries.Any(e => EntryCodec.IsExecuted(e)) ? MapAfterLog(context) : null,
        };
        if (tail.Written.Length + tail.Entries.Length > 0)
            context.Emit(new ReplicaEffect.KeepTail(tail));
        else
            tail.Final?.Revoke();
    }

    /// <summary>A copy of the map with the uncommitted entries applied.</summary>
    private static StoredMap MapAfterLog(ReplicaContext context)
    {
        var (log, snapshot) = (context.Log, context.Data.TakeSnapshot());
        var replay = new Replay(snapshot, context.Options.SessionCapacity);
        for (var sequence = snapshot.At.Sequence + 1; sequence <= log.Last.Sequence; sequence++)
            replay.Append(log[sequence]);
        replay.CommitThrough(log.Last.Sequence);
        return replay.Committed.Entries;
    }
}
