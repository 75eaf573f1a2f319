using System.Runtime.InteropServices;

namespace Failover.Core.Replication;

/// <summary>
/// A replica's in-memory log; a snapshot covers all earlier entries. Diverged entries are truncated from the end, and compacted ones are
/// dropped from the front.
/// </summary>
internal sealed class ReplicatedLog
{
    private const int EpochsKept = 1_000;

    private readonly List<EpochStart> _epochs = [];
    private readonly EntryIndex _entries = new();
    private long _bytes;

    public ReplicatedLog(Position start, ImmutableArray<EpochStart> epochs) => Reset(start, epochs);

    /// <param name="entries">The newest entries, without gaps. The snapshot may cover some of them.</param>
    public static ReplicatedLog Behind(Snapshot snapshot, ImmutableArray<LogEntry> entries)
    {
        var log = new ReplicatedLog(snapshot.At, snapshot.Epochs);
        if (entries is [var first, ..] && first.Sequence <= snapshot.At.Sequence)
        {
            var start = first.Sequence - 1;
            log.Reset(new Position(log.EpochAt(start) ?? default, start), log.EpochsThrough(start));
        }

        foreach (var entry in entries)
            log.Append(entry);
        return log;
    }

    /// <summary>The position before the first entry held.</summary>
    public Position Start { get; private set; }

    public Position Last => Count == 0 ? Start : _entries.PositionAt(Count - 1);

    public long Bytes => _bytes;

    /// <summary>The epochs in the log, oldest first. Very old ones are dropped.</summary>
    public ImmutableArray<EpochStart> Epochs => [.. _epochs];

    /// <summary>The epochs that start at or before the sequence.</summary>
    public ImmutableArray<EpochStart> EpochsThrough(long sequence) => [.. _epochs.Where(e => e.First <= sequence)];

    private int Count => _entries.Count;

    public void Append(LogEntry entry)
    {
        var last = Last;
        Invariant.Holds(entry.Sequence == last.Sequence + 1);
        Invariant.Holds(entry.Position.Epoch >= last.Epoch);
        if (_epochs.Count == 0 || _epochs[^1].Epoch < entry.Position.Epoch)
            _epochs.Add(new EpochStart(entry.Position.Epoch, entry.Sequence));
        _entries.Add(entry);
        _bytes += entry.Size;
    }

    public LogEntry this[long sequence] => _entries[IndexOf(sequence)];

    public bool Holds(long sequence) => sequence > Start.Sequence && sequence <= Last.Sequence;

    /// <summary>
    /// Whether this exact position is or was in the log. Epochs outlive dropped entries, and each epoch has one writer, so epoch and
    /// sequence identify an entry.
    /// </summary>
    public bool Agrees(Position position) =>
        position.Sequence == 0
            ? position == Position.Zero
            : position.Sequence <= Last.Sequence && EpochAt(position.Sequence) == position.Epoch;

    private Epoch? EpochAt(long sequence)
    {
        for (var i = _epochs.Count - 1; i >= 0; i--)
        {
            if (_epochs[i].First <= sequence)
                return _epochs[i].Epoch;
        }

        return null;
    }

    /// <summary>Also works for a dropped entry, but is too low if its epoch was dropped too.</summary>
    public long VersionAt(long sequence) => new Position(EpochAt(sequence) ?? default, sequence).Version;

    public Position PositionAt(long sequence) => sequence == Start.Sequence ? Start : this[sequence].Position;

    /// <summary>Entries from <paramref name="first"/> on, as many as fit the limits but at least one.</summary>
    public ImmutableArray<LogEntry> Slice(long first, int maxEntries, int maxBytes)
    {
        var from = IndexOf(first);
        var to = from;
        var bytes = 0;
        while (to < _entries.Count && to - from < maxEntries && (to == from || bytes + _entries.SizeAt(to) <= maxBytes))
            bytes += _entries.SizeAt(to++);
        var slice = to == from ? [] : new LogEntry[to - from];
        for (var i = 0; i < slice.Length; i++)
            slice[i] = _entries[from + i];
        return ImmutableCollectionsMarshal.AsImmutableArray(slice);
    }

    /// <summary>Whether one <see cref="Slice"/> can hold the entries after <paramref name="after"/>, up to <paramref name="through"/>.</summary>
    public bool FitsAfter(long after, long through, int maxBytes)
    {
        var bytes = 0L;
        for (var sequence = Math.Max(after, Start.Sequence) + 1; sequence <= through && bytes <= maxBytes; sequence++)
            bytes += _entries.SizeAt(IndexOf(sequence));
        return bytes <= maxBytes || through - after <= 1;
    }

    public void TruncateAfter(long sequence)
    {
        Invariant.Holds(sequence >= Start.Sequence);
        var keep = IndexOf(sequence + 1);
        for (var i = keep; i < _entries.Count; i++)
            _bytes -= _entries.SizeAt(i);
        _entries.KeepFirst(keep);
        while (_epochs.Count > 0 && _epochs[^1].First > sequence)
            _epochs.RemoveAt(_epochs.Count - 1);
    }

    /// <summary>Drops the entries up to and including <paramref name="sequence"/>, which a snapshot covers.</summary>
    public void DropThrough(long sequence)
    {
        if (sequence <= Start.Sequence)
            return;
        var keep = IndexOf(sequence + 1);
        Start = this[sequence].Position;
        for (var i = 0; i < keep; i++)
            _bytes -= _entries.SizeAt(i);
        _entries.RemoveFirst(keep);
        if (_epochs.Count > EpochsKept)
            _epochs.RemoveRange(0, _epochs.Count - EpochsKept);
    }

    /// <summary>Drops the older half of the committed entries until the log fits.</summary>
    /// <param name="unneededThrough">Later entries stay regardless.</param>
    public void Shrink(long maxBytes, long commit, long unneededThrough = long.MaxValue)
    {
        var start = Start.Sequence;
        while (_bytes > maxBytes && Start.Sequence < Math.Min(commit, unneededThrough))
            DropThrough(Math.Clamp((Start.Sequence + commit) / 2, Start.Sequence + 1, unneededThrough));

        // The oldest entries may be the rest of a large message, and would keep all of it alive.
        if (Start.Sequence != start && _bytes <= maxBytes && _entries.FirstArrayBytes > maxBytes)
            _entries.TrimFirstArray();
    }

    /// <summary>Empties the log, and restarts it at a snapshot's position.</summary>
    public void Reset(Position start, ImmutableArray<EpochStart> epochs)
    {
        Start = start;
        _entries.KeepFirst(0);
        _bytes = 0;
        _epochs.Clear();
        _epochs.AddRange(epochs);
    }

    /// <summary>The last position that this log and another one share (KIP-101's use of epochs; Raft §5.3).</summary>
    /// <param name="epochs">The other log's epochs.</param>
    /// <param name="last">The other log's last position.</param>
    /// <returns>Zero if they have no known epoch in common.</returns>
    public Position SharedWith(ImmutableArray<EpochStart> epochs, Position last)
    {
        for (var i = epochs.Length - 1; i >= 0; i--)
        {
            var theirs = epochs[i];
            var theirEnd = i + 1 < epochs.Length ? epochs[i + 1].First - 1 : last.Sequence;
            if (EndOf(theirs.Epoch) is { } ourEnd)
                return new Position(theirs.Epoch, Math.Min(theirEnd, ourEnd));
        }

        return Position.Zero;
    }

    private long? EndOf(Epoch epoch)
    {
        for (var i = _epochs.Count - 1; i >= 0; i--)
        {
            if (_epochs[i].Epoch == epoch)
                return i + 1 < _epochs.Count ? _epochs[i + 1].First - 1 : Last.Sequence;
        }

        return null;
    }

    private int IndexOf(long sequence) => (int)(sequence - Start.Sequence - 1);
}
