using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>One file of the log.</summary>
internal sealed class LogSegment(string path, long firstFrame)
{
    public string Path => path;

    public long FirstFrame => firstFrame;

    /// <summary>The largest sequence ever written to it; 0 when there is none.</summary>
    /// <remarks>
    /// Truncations do not lower it. Say this segment ends with 61, and the next one begins with 62 and then truncates
    /// after 49. If this one counted as ending with 49, a snapshot at 49 would delete it, and replaying the next one would
    /// begin with 62.
    /// </remarks>
    public long LargestSequence { get; private set; }

    public void Contains(long sequence) => LargestSequence = Math.Max(LargestSequence, sequence);
}

/// <summary>Reads a partition's log from the first frame that its snapshot needs to its end.</summary>
/// <remarks>
/// A frame is written only after the sync of the one before. So a place where no valid frame stands is
/// <list type="number">
/// <item>the clean end, when only zeros follow;</item>
/// <item>a torn write, when something follows, but no later frame's header: it is moved to a <c>.torn</c> file;</item>
/// <item>damage, when a later frame or a later segment follows: acknowledged entries would be missing.</item>
/// </list>
/// Damage to exactly the last frame looks like a torn write until a new segment follows it. That is one reason why a
/// restarted replica's log is compared with the others before a promotion.
/// </remarks>
internal sealed class LogRecovery(IDisk disk, DataId data, long firstFrame, Snapshot snapshot)
{
    private readonly Replay _replay = new(snapshot, ReplicaOptions.UsualSessionCapacity);

    /// <summary>The snapshot with all committed entries applied.</summary>
    public Snapshot Committed => _replay.Committed;

    /// <summary>See <see cref="Replay.Entries"/>.</summary>
    public ImmutableArray<LogEntry> Entries => _replay.Entries;

    public List<LogSegment> Segments { get; } = [];

    /// <summary>The format of the last segment read.</summary>
    public int Format { get; private set; } = FileFormat.Legacy;

    public long NextFrame { get; private set; } = firstFrame;

    /// <summary>The length of all frames.</summary>
    public long Bytes { get; private set; }

    /// <summary>Where a torn last frame was cut off; null when the log ended cleanly.</summary>
    public StorageProblem? TailCut { get; private set; }

    /// <summary>Reads the next segment; call it in segment order.</summary>
    /// <exception cref="CorruptFileException">Entries that were acknowledged are missing or damaged.</exception>
    /// <exception cref="UnknownFormatException">A later release wrote them.</exception>
    public void Read(string path, bool isLast)
    {
        var bytes = disk.ReadAll(path);
        Format = FileFormat.Detect(path, bytes, SegmentHeader.Kind, FileFormat.Legacy, FileFormat.Newest);
        var header = new SegmentHeader(Format, data, NextFrame);
        if (!bytes.AsSpan().StartsWith(header.Bytes))
            throw new CorruptFileException(path, 0, $"is not the log of {data} from frame {NextFrame} on");
        var segment = new LogSegment(path, NextFrame);
        Segments.Add(segment);

        var at = header.Bytes.Length;
        var reader = new BinaryReader(new MemoryStream(bytes));
        while (FrameHeader.Read(bytes.AsSpan(at), header.Sum) is { } frame && frame.Number == NextFrame)
        {
            var begin = at + FrameHeader.Bytes;
            if (
                frame.Length > bytes.Length - begin
                || Checksum.Of(bytes.AsSpan(begin, frame.Length)) != frame.ContentSum
            )
                break;
            reader.BaseStream.Position = begin;
            at = begin + frame.Length;
            if (Format == FileFormat.Legacy)
                ReadRecords(segment, reader, bytes.AsMemory(0, at));
            else
                ReadSections(segment, reader, bytes.AsMemory(0, at));
            NextFrame++;
        }

        Bytes += at - header.Bytes.Length;
        if (bytes.AsSpan(at).ContainsAnyExcept((byte)0))
        {
            CheckTornTail(path, bytes, at, header.Sum, isLast);
            using var torn = disk.Open(path + ".torn", FileMode.Create);
            torn.Write(bytes.AsSpan(at).TrimEnd((byte)0), 0);
            torn.Sync();
        }

        if (isLast)
            Seal(path, at);
    }

    private void ReadSections(LogSegment segment, BinaryReader reader, ReadOnlyMemory<byte> upToHere)
    {
        for (var at = (int)reader.BaseStream.Position; at < upToHere.Length; )
        {
            var begin = at + SectionHeader.Bytes;
            if (
                !MemoryMarshal.TryRead(upToHere.Span[at..], out SectionHeader section)
                || (uint)section.Length > upToHere.Length - begin
            )
                throw new CorruptFileException(segment.Path, at, "a section exceeds its frame");
            reader.BaseStream.Position = begin;
            at = begin + section.Length;
            if (section.Replica == data.Value)
                ReadRecords(segment, reader, upToHere[..at]);
        }
    }

    private void ReadRecords(LogSegment segment, BinaryReader reader, ReadOnlyMemory<byte> upToHere)
    {
        while (reader.BaseStream.Position < upToHere.Length)
        {
            var at = reader.BaseStream.Position;
            if (LogMark.Read(reader) is { } mark)
            {
                Apply(mark, segment.Path, at);
                continue;
            }

            var entry = ReadEntry(segment, upToHere[(int)at..]);
            reader.BaseStream.Position = at + entry.Record.Length;
            segment.Contains(entry.Sequence);
            // An entry of an older epoch was truncated before the snapshot was taken; the mark follows later.
            if (entry.Sequence <= snapshot.At.Sequence || entry.Position.Epoch < snapshot.At.Epoch)
                continue;
            var expected = _replay.Last.Sequence + 1;
            if (entry.Sequence != expected)
                throw new CorruptFileException(
                    segment.Path,
                    at,
                    $"entry {entry.Position} where {expected} must follow"
                );
            _replay.Append(entry);
        }
    }

    /// <summary>The frame's checksum is valid, so an undecodable record means a newer format, not corruption.</summary>
    private static LogEntry ReadEntry(LogSegment segment, ReadOnlyMemory<byte> rest)
    {
        try
        {
            return EntryCodec.Take(ref rest);
        }
        catch (InvalidDataException unknown)
        {
            throw new UnknownFormatException(segment.Path, $"with {unknown.Message}");
        }
    }

    private void Apply(LogMark mark, string path, long at)
    {
        if (!mark.IsTruncation && mark.Sequence <= _replay.Last.Sequence)
            _replay.CommitThrough(mark.Sequence);
        else if (!mark.IsTruncation || !_replay.TruncateAfter(mark.Sequence))
            throw new CorruptFileException(path, at, $"{mark} does not fit to the entries before it");
    }

    private void CheckTornTail(string path, byte[] bytes, int at, uint sum, bool isLast)
    {
        TailCut = new StorageProblem(path, at, $"frame {NextFrame} was cut short while it was written");
        if (!isLast)
            throw new CorruptFileException(path, at, $"frame {NextFrame} is damaged, yet another file follows");
        for (var next = at; next < bytes.Length; next++)
        {
            if (FrameHeader.Read(bytes.AsSpan(next), sum) is { } later && later.Number > NextFrame)
                throw new CorruptFileException(
                    path,
                    at,
                    $"frame {NextFrame} is damaged, yet frame {later.Number} follows at offset {next}"
                );
        }
    }

    /// <summary>
    /// Cuts off a torn frame and syncs the rest: a killed process may have left its last writes in the page cache, and
    /// they count as durable from now on.
    /// </summary>
    private void Seal(string path, long end)
    {
        using var file = disk.Open(path, FileMode.Open);
        file.SetLength(end);
        file.Sync();
    }
}
