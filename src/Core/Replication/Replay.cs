using Failover.Core.Memory;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// The outcome of reading the log at a start. Committed entries go into the snapshot at once: all entries together would take
/// several times the memory that the data needs.
/// </summary>
internal sealed class Replay(Snapshot from, int sessionCapacity)
{
    /// <summary>For replicas that lack a little, and for another site.</summary>
    private const int KeptEntries = 50_000;
    private const long MaxKeptBytes = 16 << 20;

    private readonly ReplicatedLog _log = new(from.At, from.Epochs);
    private readonly ReplicatedMap _map = new(from.Entries);
    private readonly SessionTable _sessions = new(sessionCapacity, from.Sessions);

    /// <summary>The snapshot itself is not kept: it would hold on to every item that the log overwrites.</summary>
    private readonly long _first = from.At.Sequence;
    private long _commit = from.At.Sequence;

    /// <summary>Limits the entries and sessions that are kept, together with those of the node's other replicas.</summary>
    internal MemoryAccount? Memory { get; init; }

    /// <summary>The last entry read.</summary>
    public Position Last => _log.Last;

    /// <summary>All that is known to be committed.</summary>
    public Snapshot Committed =>
        new(_log.PositionAt(_commit), _log.EpochsThrough(_commit), _map.Snapshot(), _sessions.Snapshot());

    /// <summary>The newest entries without gaps: some that the snapshot contains, and all behind it.</summary>
    public ImmutableArray<LogEntry> Entries
    {
        get
        {
            // In memory of their own: they are parts of whole files.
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

    /// <summary>The snapshot's entries stay: the log may begin with entries that were taken back before it was taken.</summary>
    /// <returns>False if something committed would have to go.</returns>
    public bool TruncateAfter(long sequence)
    {
        var last = Math.Max(sequence, _first);
        if (last < _commit)
            return false;
        if (last < _log.Last.Sequence)
            _log.TruncateAfter(last);
        return true;
    }

    /// <summary>All entries up to <paramref name="sequence"/> are committed.</summary>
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
