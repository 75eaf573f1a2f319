using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>
/// Tracks the end of the log on the caller's thread and rejects operations that would leave a gap, which would
/// otherwise be detected only at the next start.
/// </summary>
internal sealed class StoreTail
{
    private readonly List<EpochStart> _epochs = [];
    private Position _floor;

    public StoreTail(Recovered recovered)
    {
        Position = _floor = recovered.Snapshot.At;
        Append([.. recovered.Entries.Where(e => e.Sequence > _floor.Sequence)]);
    }

    public Position Position { get; private set; }

    /// <summary>Accepts all entries, or none if they are not contiguous.</summary>
    public void Append(ImmutableArray<LogEntry> entries)
    {
        var before = Position;
        foreach (var entry in entries)
        {
            if (entry.Sequence != before.Sequence + 1 || entry.Position.Epoch < before.Epoch)
                throw new ArgumentException($"Entry {entry.Position} does not follow {before}.");
            before = entry.Position;
        }
        foreach (var entry in entries)
        {
            if (_epochs is not [.., var last] || last.Epoch < entry.Position.Epoch)
                _epochs.Add(new EpochStart(entry.Position.Epoch, entry.Sequence));
        }
        Position = before;
    }

    /// <returns>Whether any entry follows <paramref name="sequence"/>.</returns>
    public bool TruncateAfter(long sequence)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(sequence, _floor.Sequence);
        if (sequence >= Position.Sequence)
            return false;
        _epochs.RemoveAll(e => e.First > sequence);
        Position = sequence == _floor.Sequence ? _floor : new Position(_epochs[^1].Epoch, sequence);
        return true;
    }

    public void Install(Position at)
    {
        _epochs.Clear();
        Position = _floor = at;
    }

    public void Checkpoint(Position at)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(at.Sequence, Position.Sequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(at.Sequence, _floor.Sequence);
        _floor = at;
    }
}
