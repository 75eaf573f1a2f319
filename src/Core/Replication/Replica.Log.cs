using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>The log, in memory and on disk: entries are added, applied when they are committed, and dropped.</summary>
public sealed partial class Replica
{
    /// <summary>Changes its share of the node's memory.</summary>
    internal void LimitMemory(long mapBytes, long logBytes) =>
        _options = _options with { MaxMapBytes = mapBytes, RetainedBytes = logBytes };

    private void Append(LogEntry entry)
    {
        _log.Append(entry);
        if (!_options.Durable)
            _persisted = _log.Last;
    }

    /// <summary>Writes what is in the log already.</summary>
    private void Store(ImmutableArray<LogEntry> entries, ICollection<ReplicaEffect> effects)
    {
        if (_options.Durable)
            effects.Add(new ReplicaEffect.Append(entries) { Committed = _commit });
    }

    private void TruncateAfter(long sequence, ICollection<ReplicaEffect> effects)
    {
        Invariant.Holds(sequence >= _commit);
        _log.TruncateAfter(sequence);
        if (_persisted.Sequence > sequence)
            _persisted = _log.Last;
        if (_options.Durable)
            effects.Add(new ReplicaEffect.TruncateAfter(sequence));
    }

    /// <summary>
    /// Applies committed entries, but not so many in one step that this replica would seem to hang: a restart may find
    /// millions. The rest follows behind whatever is queued by then.
    /// </summary>
    private void ApplySome(long through, bool releasesReplies, ICollection<ReplicaEffect> effects)
    {
        ApplyThrough(Math.Min(through, _commit + _options.ApplyAtOnce), releasesReplies, effects);
        if (_commit < through)
            ScheduleFlush(effects);
    }

    /// <summary>Applies committed entries and lets go of those that nobody needs entry by entry any more.</summary>
    private void ApplyThrough(long sequence, bool releasesReplies, ICollection<ReplicaEffect> effects)
    {
        for (var prefetched = _commit; _commit < sequence; )
        {
            if (_commit == prefetched && sequence - _commit > 2)
                prefetched = Prefetch(sequence);
            var entry = _log[_commit + 1];
            var result = _sessions.Apply(entry, _map);
            if (EntryCodec.IsExecuted(entry) && Role is not (ReplicaRole.Primary or ReplicaRole.Draining))
                _clock.Observe(entry.Position.Epoch, _map.Entries.Time, isCurrent: false, Now);
            Changes?.Applied(entry.Position);
            _commit = entry.Sequence;
            Applied(entry);
            if (releasesReplies)
                ReleaseReplies(Now, effects, result);
        }

        DropWhatNobodyNeeds();
    }

    /// <returns>The last sequence whose key was prefetched.</returns>
    private long Prefetch(long through)
    {
        Span<uint> hashes = stackalloc uint[(int)Math.Min(KeyTable.PrefetchedKeys, through - _commit)];
        for (var i = 0; i < hashes.Length; i++)
            hashes[i] = Bytes.HashOf(EntryCodec.FirstKey(_log[_commit + 1 + i]).Span);
        _map.Entries.Database(0)?.Prefetch(hashes);
        return _commit + hashes.Length;
    }

    private void DropWhatNobodyNeeds()
    {
        var unneeded = Math.Min(_persisted.Sequence, NeededByNobodyThrough());
        var droppable = Math.Min(_commit - _options.RetainedEntries, unneeded);
        if (droppable > _log.Start.Sequence + _options.RetainedEntries)
            _log.DropThrough(droppable);
        else if (_log.Bytes > 2 * _options.RetainedBytes)
            _log.DropThrough(Math.Min((_log.Start.Sequence + _commit) / 2, unneeded));
    }

    /// <summary>
    /// A replica that catches up while writes go on would be outrun: what comes behind its snapshot would be gone before the
    /// snapshot is there, and it would need another one, for ever. Memory bounds how long it is waited for.
    /// </summary>
    private long NeededByNobodyThrough()
    {
        if (_log.Bytes > 4 * _options.RetainedBytes)
            return long.MaxValue;
        var through = long.MaxValue;
        foreach (var follower in _followers.Values)
        {
            if (follower is { GivenUp: false, Progress: not Progress.Superseded })
                through = Math.Min(through, follower.NeedsNothingThrough);
        }

        return through;
    }

    /// <summary>Lets the simulator see each entry before it is let go of; compiled away elsewhere.</summary>
    partial void Applied(LogEntry entry);
}
