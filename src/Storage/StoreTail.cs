using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>
/// Tracks the uncommitted end of a replica's log on the caller's thread. It rejects operations that would leave a gap,
/// which would otherwise be detected only at the next start.
/// </summary>
internal sealed class StoreTail
{
    /// <summary>The entries after <see cref="_floor"/>.</summary>
    private readonly List<LogEntry> _entries = [];
    private Position _floor;

    public StoreTail(RecoveredReplica recovered)
    {
        _floor = recovered.Snapshot.At;
        Append([.. recovered.Entries.Where(e => e.Sequence > _floor.Sequence)], committed: 0);
    }

    public Position Position => _entries is [.., var last] ? last.Position : _floor;

    /// <summary>Accepts all entries, or none if they are not contiguous.</summary>
    public void Append(ImmutableArray<LogEntry> entries, long committed)
    {
        var before = Position;
        foreach (var entry in entries)
        {
            if (entry.Sequence != before.Sequence + 1 || entry.Position.Epoch < before.Epoch)
                throw new ArgumentException($"Entry {entry.Position} does not follow {before}.");
            before = entry.Position;
        }
        _entries.AddRange(entries.AsSpan());
        Commit(committed);
    }

    public void Commit(long sequence) => DropThrough(Math.Min(sequence, Position.Sequence));

    /// <returns>Whether any entry follows <paramref name="sequence"/>.</returns>
    public bool TruncateAfter(long sequence)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(sequence, _floor.Sequence);
        if (sequence >= Position.Sequence)
            return false;
        var kept = (int)(sequence - _floor.Sequence);
        _entries.RemoveRange(kept, _entries.Count - kept);
        return true;
    }

    public void Install(Position at)
    {
        _entries.Clear();
        _floor = at;
    }

    /// <returns>The entries after <paramref name="at"/>.</returns>
    public LogEntry[] Checkpoint(Position at)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(at.Sequence, Position.Sequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(at.Sequence, _floor.Sequence);
        DropThrough(at.Sequence);
        return [.. _entries];
    }

    private void DropThrough(long sequence)
    {
        if (sequence <= _floor.Sequence)
            return;
        var count = (int)(sequence - _floor.Sequence);
        _floor = _entries[count - 1].Position;
        _entries.RemoveRange(0, count);
        if (_entries.Count == 0 && _entries.Capacity > 256)
            _entries.Capacity = 0;
    }
}
