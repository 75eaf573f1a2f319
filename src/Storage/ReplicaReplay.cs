using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>Rebuilds one replica from its snapshot and its sections of a log.</summary>
internal sealed class ReplicaReplay(
    DataId data,
    Snapshot snapshot,
    MemoryAccount? memory = null,
    PagePool? pages = null
)
{
    private readonly Replay _replay = new(snapshot, ReplicaOptions.DefaultSessionCapacity, pages) { Memory = memory };

    /// <summary>The snapshot itself is not kept: it would hold on to every item that the log overwrites.</summary>
    private readonly Position _start = snapshot.At;

    /// <summary>The length of all records read.</summary>
    public long Bytes { get; private set; }

    public RecoveredReplica Result() =>
        new(data, _replay.Committed, LargeAllocation.Run(() => _replay.Entries), [], TailCut: null);

    /// <exception cref="CorruptFileException">The records do not continue the earlier ones.</exception>
    /// <exception cref="UnknownFormatException">A later release wrote them.</exception>
    public void Read(LogSection section)
    {
        Bytes += section.Records.Length;
        var path = section.Segment.Path;
        for (var rest = section.Records; !rest.IsEmpty; )
        {
            var at = section.Offset + section.Records.Length - rest.Length;
            if (LogMark.Take(ref rest) is { } mark)
            {
                Apply(mark, path, at);
                continue;
            }

            var entry = TakeEntry(path, ref rest);
            // An entry of an older epoch was truncated before the snapshot was taken; the mark follows later.
            if (entry.Sequence <= _start.Sequence || entry.Position.Epoch < _start.Epoch)
                continue;
            var expected = _replay.Last.Sequence + 1;
            if (entry.Sequence != expected)
                throw new CorruptFileException(path, at, $"found entry {entry.Position}, expected {expected}");
            _replay.Append(entry);
        }
    }

    /// <summary>The frame's checksum is valid, so an undecodable record means a newer format, not corruption.</summary>
    private static LogEntry TakeEntry(string path, ref ReadOnlyMemory<byte> rest)
    {
        try
        {
            return EntryCodec.Take(ref rest);
        }
        catch (InvalidDataException unknown)
        {
            throw new UnknownFormatException(path, $"with {unknown.Message}");
        }
    }

    private void Apply(LogMark mark, string path, long at)
    {
        if (!mark.IsTruncation && mark.Sequence <= _replay.Last.Sequence)
            _replay.CommitThrough(mark.Sequence);
        else if (!mark.IsTruncation || !_replay.TruncateAfter(mark.Sequence))
            throw new CorruptFileException(path, at, $"{mark} does not match the preceding entries");
    }
}
