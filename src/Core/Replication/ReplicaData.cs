using Failover.Core.Execution;
using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Core.Replication;

/// <summary>A replica's log in memory, and the map, sessions and clock that result from its committed entries.</summary>
internal sealed partial class ReplicaData
{
    private const int MaxRenderedBytes = 256 * 1024;
    private const int MaxRenderedRecords = 4096;

    private readonly bool _isDurable;
    private readonly int _sessionCapacity;
    private readonly PagePool? _pages;

    public ReplicaData(ReplicaOptions options, Snapshot recovered, ImmutableArray<LogEntry> entries, Instant now)
    {
        (_isDurable, _sessionCapacity, _pages) = (options.Durable, options.SessionCapacity, options.Pages);
        Log = ReplicatedLog.Behind(recovered, entries);
        (Map, Now) = (ReplicatedMap.From(recovered.Entries, _pages), now);
        Sessions = new SessionTable(_sessionCapacity, recovered.Sessions);
        Commit = recovered.At.Sequence;
        Persisted = Log.Last;
        IsUnconfirmed = _isDurable && !Mutant.TrustRestartedDisk;
    }

    public ReplicatedLog Log { get; }

    public ReplicatedMap Map { get; private set; }

    public SessionTable Sessions { get; private set; }

    public ReplicatedClock Clock { get; } = new();

    /// <summary>The sequence up to which entries are committed and applied.</summary>
    public long Commit { get; private set; }

    /// <summary>The last position that is known to be on disk.</summary>
    public Position Persisted { get; private set; }

    /// <summary>The log was read from disk at start-up, and no primary has confirmed since that it is complete.</summary>
    public bool IsUnconfirmed { get; set; }

    /// <summary>The epoch in which the data was dropped from memory, to make room for a snapshot. It is still on disk.</summary>
    public Epoch? UnloadedIn { get; private set; }

    /// <summary>The local time of the current step.</summary>
    public Instant Now { get; set; }

    /// <inheritdoc cref="ReplicatedMap.Entries"/>
    public StoredMap Entries => Map.Entries;

    /// <summary>The replicated clock at <see cref="Now"/>; 0 until an entry of effects has been applied.</summary>
    public long Time => Entries.Time == 0 ? 0 : Clock.Read(Entries, Now);

    public Position LastApplied => Log.PositionAt(Commit);

    public bool IsAllCommitted => Commit == Log.Last.Sequence;

    public Snapshot TakeSnapshot(bool isRevocable = false) =>
        new(LastApplied, Log.EpochsThrough(Commit), Map.Snapshot(isRevocable), Sessions.Snapshot());

    /// <summary>
    /// A large collection is returned as a map with one key, which travels in parts and is rendered as JSON by the caller,
    /// off the event loop. The empty key is exempt, because health probes read it.
    /// </summary>
    public RequestOutcome ReadKey(Bytes key, long time)
    {
        if (
            time == 0
            || key.Length == 0
            || Entries.ItemOf(key)
                is not { Value.Collection: { Size: > MaxRenderedBytes } or { Count: > MaxRenderedRecords } } item
        )
            return new RequestOutcome.ReadOne(Entries.Find(key, time));
        var single = new StoredMap { Time = time };
        single.Set(item.Retain());
        return new RequestOutcome.ReadMany(single);
    }

    public void Append(ImmutableArray<LogEntry> entries)
    {
        foreach (var entry in entries)
            Log.Append(entry);
        if (!_isDurable)
            Persisted = Log.Last;
    }

    /// <returns>False if the report is outdated, or is about entries that have been truncated since.</returns>
    public bool OnPersisted(Position through)
    {
        if (through <= Persisted || !Log.Agrees(through))
            return false;
        Persisted = through;
        return true;
    }

    public void TruncateAfter(long sequence)
    {
        Invariant.Holds(sequence >= Commit);
        Log.TruncateAfter(sequence);
        if (Persisted.Sequence > sequence)
            Persisted = Log.Last;
    }

    /// <summary>Empties the replica in memory, and frees its pages even if snapshots still read them.</summary>
    public void Unload(Epoch epoch)
    {
        if (Entries.Pages is { } pages)
            pages.Pool.Pins.RevokeAll(pages);
        Restore(Snapshot.Empty);
        UnloadedIn = _isDurable ? epoch : null;
    }

    public void Restore(Snapshot snapshot)
    {
        UnloadedIn = null;
        Log.Reset(snapshot.At, snapshot.Epochs);
        var replaced = Map;
        Map = ReplicatedMap.From(snapshot.Entries, _pages);
        Map.Changes = replaced.Changes;
        replaced.Free();
        Clock.Reset();
        if (!Mutant.SilentSnapshot)
            Map.Changes?.Reset(snapshot.At);
        Sessions = new SessionTable(_sessionCapacity, snapshot.Sessions);
        Commit = snapshot.At.Sequence;
        Persisted = _isDurable ? Position.Zero : snapshot.At;
    }

    /// <param name="drivesClock">This replica is the source of the entries' timestamps, so they do not update its clock.</param>
    /// <param name="applied">Called after each entry.</param>
    public void Apply(long through, bool drivesClock, Action? applied)
    {
        for (var prefetched = Commit; Commit < through; )
        {
            if (Commit == prefetched && through - Commit > 2)
                prefetched = Prefetch(through);
            var entry = Log[Commit + 1];
            Sessions.Apply(entry, Map);
            if (!drivesClock && EntryCodec.IsExecuted(entry))
                Clock.Observe(entry.Position.Epoch, Entries.Time, isCurrent: false, Now);
            Map.Changes?.Applied(entry.Position);
            Commit = entry.Sequence;
            Applied(entry);
            applied?.Invoke();
        }
    }

    /// <summary>Drops old entries from memory.</summary>
    /// <param name="unneededThrough">The last entry that no follower needs.</param>
    /// <param name="catchUpBytes">The size up to which entries are kept for a follower.</param>
    public void Compact(long unneededThrough, int retainedEntries, long retainedBytes, long catchUpBytes)
    {
        // If the entries after a follower's snapshot were dropped before it arrives, the follower would need one snapshot after
        // another. Memory bounds how long they are kept for it.
        var unneeded = Math.Min(Persisted.Sequence, Log.Bytes > catchUpBytes ? long.MaxValue : unneededThrough);
        var droppable = Math.Min(Commit - retainedEntries, unneeded);
        if (droppable > Log.Start.Sequence + retainedEntries)
            Log.DropThrough(droppable);
        Log.Shrink(2 * retainedBytes, Commit, unneeded);
    }

    /// <returns>The last sequence whose key was prefetched.</returns>
    private long Prefetch(long through)
    {
        Span<uint> hashes = stackalloc uint[(int)Math.Min(KeyTable.PrefetchedKeys, through - Commit)];
        for (var i = 0; i < hashes.Length; i++)
            hashes[i] = Bytes.HashOf(EntryCodec.FirstKey(Log[Commit + 1 + i]).Span);
        Entries.Database(0)?.Prefetch(hashes);
        return Commit + hashes.Length;
    }

    /// <summary>Lets the simulator see each entry before it is dropped. Other builds compile it away.</summary>
    partial void Applied(LogEntry entry);
}
