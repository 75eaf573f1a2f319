using Failover.Core.Sites;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>A log that was read from disk may have lost entries, and a log that a primary contradicts may hold their only copy.</summary>
public sealed partial class Replica
{
    /// <summary>The log was read from disk at start-up, and no primary has confirmed since that it is complete.</summary>
    internal bool IsUnconfirmed { get; private set; }

    /// <summary>The promotion was decided on what an earlier process held, and committed after this one had started.</summary>
    private bool WasPromotedBeforeRestart =>
        IsUnconfirmed && _view!.PrimaryRun != default && _view.PrimaryRun != _options.Run && !Mutant.PromoteAnyRun;

    /// <summary>
    /// The log is complete once it has everything committed and the epoch's barrier, and the primary has stopped counting
    /// the acknowledgements of an earlier process.
    /// </summary>
    private void Confirm(ReplicaMessage.Replicate replicate)
    {
        var hasBarrier = _view!.Follows || _log.Agrees(new Position(Epoch, _verified));
        if ((replicate.For ?? _options.Run) == _options.Run && _verified >= replicate.Commit && hasBarrier)
            IsUnconfirmed = false;
    }

    /// <summary>
    /// Whether a client may have been told of entries after <paramref name="shared"/>. The commit position alone cannot say,
    /// because it lags. But a primary that was promoted cleanly had every acknowledged entry.
    /// </summary>
    /// <param name="replacedIn">The epoch of the primary's entry that takes their place, if it is known.</param>
    private bool MayBeAcknowledged(long shared, Epoch? replacedIn) =>
        shared < _commit
        || _view!.MayBeUnclean(
            after: _log.PositionAt(shared + 1).Epoch,
            through: replacedIn > _log.Last.Epoch ? replacedIn.Value : Epoch
        );

    /// <summary>Sets aside what a snapshot is about to replace.</summary>
    private void KeepTail(Snapshot other, ICollection<ReplicaEffect> effects)
    {
        var shared = new ReplicatedLog(other.At, other.Epochs).SharedWith(_log.Epochs, _log.Last);
        if (_view!.Follows)
        {
            KeepTail(SiteState.TermOf(shared.Epoch) == 0 ? 0 : shared.Sequence, effects);
            return;
        }

        var replacedIn = other.Epochs.FirstOrDefault(e => e.First > shared.Sequence).Epoch;
        if (shared.Sequence < _log.Last.Sequence && MayBeAcknowledged(shared.Sequence, replacedIn))
            KeepTail(shared.Sequence, effects);
        if (shared.Sequence < _commit)
            effects.Add(new ReplicaEffect.Lost(_commit - shared.Sequence));
    }

    /// <summary>Sets aside the entries after <paramref name="shared"/> for an operator.</summary>
    private void KeepTail(long shared, ICollection<ReplicaEffect> effects)
    {
        if (shared >= _log.Last.Sequence || Mutant.DropTail || Mutant.DiscardContradicted)
            return;

        var start = Math.Max(shared, _log.Start.Sequence);
        var entries = start < _log.Last.Sequence ? _log.Slice(start + 1, int.MaxValue, int.MaxValue) : [];
        var (after, through) = (_log.VersionAt(shared), _log.VersionAt(start));
        var written =
            start > shared ? _map.Entries.LiveItems.Where(i => i.Version > after && i.Version <= through) : [];
        var tail = new Tail(
            _options.Partition,
            after,
            [.. written.OrderBy(i => i.Version).Select(i => KeyValuePair.Create(i.Key, i.ViewAt(_map.Entries.Time)))],
            [.. entries.Where(e => e.Command is not Command.Barrier)]
        )
        {
            Final = _map.Entries.Time > 0 || entries.Any(e => EntryCodec.IsExecuted(e)) ? MapAfterLog() : null,
        };
        if (tail.Written.Length + tail.Entries.Length > 0)
            effects.Add(new ReplicaEffect.KeepTail(tail));
    }

    /// <summary>A copy of the map with the uncommitted entries applied.</summary>
    private StoredMap MapAfterLog()
    {
        var snapshot = TakeSnapshot();
        var replay = new Replay(snapshot, _options.SessionCapacity);
        for (var sequence = snapshot.At.Sequence + 1; sequence <= _log.Last.Sequence; sequence++)
            replay.Append(_log[sequence]);
        replay.CommitThrough(_log.Last.Sequence);
        return replay.Committed.Entries;
    }
}
