using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Core.Replication;

/// <summary>
/// Replays the log at start-up. Committed entries are applied immediately, because holding all of them would take several times the
/// memory of the data.
/// </summary>
internal sealed class Replay(Snapshot from, int sessionCapacity, PagePool? pages = null)
{
    /// <summary>Recent entries are kept for slightly lagging replicas and for the other site.</summary>
    private const int KeptEntries = 50_000;
    private const long MaxKeptBytes = 16 << 20;

    private readonly ReplicatedLog _log = new(from.At, from.Epochs);
    private readonly ReplicatedMap _map = ReplicatedMap.From(from.Entries, pages);
    private readonly SessionTable _sessions = new(sessionCapacity, from.Sessions);

    /// <summary>The snapshot itself is not kept, because it would retain every item that the log overwrites.</summary>
    private readonly long _first = from.At.Sequence;
    private long _commit = from.At.Sequence;

    /// <summary>Limits the entries and sessions that are kept, together with those of the node's other replicas.</summary>
    internal MemoryAccount? Memory { get; init; }

    /// <summary>The last entry read.</summary>
    public Position Last => _log.Last;

    /// <summary>Everything known to be committed. A replica may take over its pages, which ends the replay.</summary>
    public Snapshot Committed =>
        new(_log.PositionAt(_commit), _log.EpochsThrough(_commit), _map.HandOver(), _sessions.Snapshot());

    /// <summary>The newest entries, without gaps: some that the snapshot covers, and all later ones.</summary>
    public ImmutableArray<LogEntry> Entries
    {
        get
        {
            // Copy the entries: they are slices that would keep whole file buffers alive.
            var entries = _log.Slice(_log.Start.Sequence + 1, int.MaxValue, int.MaxValue);
            var records = new byte[entries.Sum(e => e.Record.Length)];
            var rest = records.AsMemory();
            foreach (var entry in entries)
            {
                entry.Record.CopyTo(rest);
                rest = rest[entry.Record.Length..];
            }

            return EntryCodec.TakeAll(records);
        }
    }

    public void Append(LogEntry entry) => _log.Append(entry);

    /// <summary>Never truncates into the initial snapshot: the log may start with truncations that predate it.</summary>
    /// <returns>False if that would remove a committed entry.</returns>
    public bool TruncateAfter(long sequence)
    {
        var last = Math.Max(sequence, _first);
        if (last < _commit)
            return false;
        if (last < _log.Last.Sequence)
            _log.TruncateAfter(last);
        return true;
    }

    /// <summary>Applies the entries up to <paramref name="sequence"/>, which must be committed.</summary>
    public void CommitThrough(long sequence)
    {
        while (_commit < sequence)
            _sessions.Apply(_log[++_commit], _map);
        if (_commit > _log.Start.Sequence + (2 * KeptEntries))
            _log.DropThrough(_commit - KeptEntries);
        _log.Shrink(Math.Min(MaxKeptBytes, Memory?.QuotaOf(MemoryUse.Log) ?? long.MaxValue), _commit);
        if (Memory is null)
            return;
        if (_map.Entries.Time > 0)
            _sessions.Trim(Memory.QuotaOf(MemoryUse.Sessions));
        Memory.Set(MemoryUse.Log, _log.Bytes);
        Memory.Set(MemoryUse.Sessions, _sessions.Size);
    }
}
