using System.Runtime.InteropServices;

namespace Failover.Storage;

/// <summary>One file of a log.</summary>
internal sealed class LogSegment(string path, long firstFrame)
{
    public const string Extension = ".segment";

    public string Path => path;

    public long FirstFrame => firstFrame;

    /// <summary>The length of its frames.</summary>
    public long Bytes { get; set; }

    /// <summary>This process has created the file, with the usual size.</summary>
    public bool IsRecyclable { get; set; }

    /// <summary>The offset from which recovery has found a previous segment's content, if any.</summary>
    public long? StaleFrom { get; set; }

    public static string PathIn(string directory, long firstFrame) =>
        System.IO.Path.Combine(directory, $"{firstFrame:D20}{Extension}");
}

/// <summary>One replica's records in one frame.</summary>
/// <param name="Offset">Where the records begin in the segment.</param>
internal readonly record struct LogSection(
    DataId Replica,
    LogSegment Segment,
    long Frame,
    int Offset,
    ReadOnlyMemory<byte> Records
);

/// <summary>Reads a log's frames in order, and finds its end.</summary>
/// <remarks>
/// A frame is written only after the sync of the one before. So a place where no valid frame stands is
/// <list type="number">
/// <item>the clean end, when only zeros follow, or the end mark of a recycled segment;</item>
/// <item>a torn write, when something follows, but no later frame's header: it is moved to a <c>.torn</c> file;</item>
/// <item>damage, when a later frame or a later segment follows: acknowledged entries would be missing.</item>
/// </list>
/// Damage to exactly the last frame looks like a torn write, and a truncation like the clean end. After a graceful shutdown,
/// <see cref="LogEnd"/> reveals both. After a crash, a replica's log is compared with the others before a promotion.
/// </remarks>
/// <param name="format">Format 3 is one replica's log and has its id; format 6 is the shared log, which may have recycled segments.</param>
internal sealed class LogReader(IDisk disk, string directory, int format, DataId id, long firstFrame)
{
    public string Directory => directory;

    public DataId Id => id;

    public List<LogSegment> Segments { get; } = [];

    public long NextFrame { get; private set; } = firstFrame;

    /// <summary>Where a torn last frame was cut off; null when the log ended cleanly.</summary>
    public StorageProblem? TailCut { get; private set; }

    /// <summary>Reads to the end of the log, and cuts off a torn last frame.</summary>
    /// <exception cref="CorruptFileException">Entries that were acknowledged are missing or damaged.</exception>
    /// <exception cref="UnknownFormatException">A later release wrote them.</exception>
    public void Recover(Action<LogSection> found)
    {
        var paths = Paths();
        foreach (var path in paths)
            Read(path, isLast: path == paths[^1], long.MaxValue, found);
    }

    /// <summary>Reads the frames before <paramref name="end"/> and changes nothing, so the log may be in use.</summary>
    /// <inheritdoc cref="Recover" path="/exception"/>
    public void ReadBefore(long end, Action<LogSection> found)
    {
        foreach (var path in Paths().TakeWhile(_ => NextFrame < end))
            Read(path, isLast: false, end, found);
        if (NextFrame < end)
            throw new CorruptFileException(directory, 0, $"frame {NextFrame} is missing");
    }

    /// <summary>The segments that remain to be read. Obsolete ones, such as spares, precede them.</summary>
    public string[] Paths()
    {
        var first = LogSegment.PathIn(directory, NextFrame);
        return
        [
            .. StoreLayout.Own(disk, directory, LogSegment.Extension).Where(p => string.CompareOrdinal(p, first) >= 0),
        ];
    }

    private void Read(string path, bool isLast, long end, Action<LogSection> found)
    {
        var bytes = disk.ReadAll(path);
        int[] known = format == FileFormat.Shared ? [format, FileFormat.Recycled] : [format];
        var detected = FileFormat.Detect(path, bytes, SegmentHeader.Kind, known);
        var header = new SegmentHeader(detected, id, NextFrame);
        if (!bytes.AsSpan().StartsWith(header.Bytes))
            throw new CorruptFileException(path, 0, $"is not the log of {id} from frame {NextFrame} on");
        var segment = new LogSegment(path, NextFrame);
        Segments.Add(segment);

        var at = header.Bytes.Length;
        var lastFrame = at;
        while (NextFrame < end && FrameHeader.Read(bytes.AsSpan(at), header.Sum) is { } frame)
        {
            var begin = at + FrameHeader.Bytes;
            if (
                frame.Number != NextFrame
                || frame.Length > bytes.Length - begin
                || Checksum.Of(bytes.AsSpan(begin, frame.Length)) != frame.ContentSum
            )
                break;
            (lastFrame, at) = (at, begin + frame.Length);
            if (format == FileFormat.Legacy)
                found(new LogSection(id, segment, NextFrame, begin, bytes.AsMemory(begin..at)));
            else
                ReadSections(segment, bytes.AsMemory(0, at), begin, found);
            NextFrame++;
        }

        segment.Bytes = at - header.Bytes.Length;
        if (NextFrame < end && bytes.AsSpan(at).ContainsAnyExcept((byte)0))
            CheckTail(path, bytes, at, header.Sum, isLast, isRecycled: detected == FileFormat.Recycled);
        if (isLast)
            Seal(path, bytes.AsSpan(lastFrame..at), lastFrame);
        else if (
            bytes.Length - at > FrameHeader.Bytes
            && bytes.AsSpan(at + FrameHeader.Bytes).ContainsAnyExcept((byte)0)
        )
            segment.StaleFrom = at;
    }

    private void ReadSections(LogSegment segment, ReadOnlyMemory<byte> upToHere, int at, Action<LogSection> found)
    {
        while (at < upToHere.Length)
        {
            var begin = at + SectionHeader.Bytes;
            if (
                !MemoryMarshal.TryRead(upToHere.Span[at..], out SectionHeader section)
                || (uint)section.Length > upToHere.Length - begin
            )
                throw new CorruptFileException(segment.Path, at, "a section exceeds its frame");
            at = begin + section.Length;
            found(new LogSection(new DataId(section.Replica), segment, NextFrame, begin, upToHere[begin..at]));
        }
    }

    /// <summary>Checks what follows the last valid frame, and keeps a copy of a torn write.</summary>
    private void CheckTail(string path, byte[] bytes, int at, uint sum, bool isLast, bool isRecycled)
    {
        var isMarked =
            MemoryMarshal.TryRead(bytes.AsSpan(at), out FrameHeader mark)
            && mark == FrameHeader.EndMark(NextFrame, sum);
        // If the disk has lost a write, an outdated mark remains. The next segment's header or a later frame reveals that.
        if (isLast)
            RequireNoLaterFrame(path, bytes, at, sum);
        else if (!isMarked)
            throw new CorruptFileException(path, at, $"frame {NextFrame} is corrupt, but another file follows");
        if (isMarked)
            return;

        TailCut = new StorageProblem(path, at, $"frame {NextFrame} was only partially written");
        using var torn = disk.Open(path + ".torn", FileMode.Create);
        var rest = bytes.AsSpan(at);
        torn.Write((isRecycled ? TornFrameIn(rest, sum) : rest).TrimEnd((byte)0), 0);
        torn.Sync();
    }

    /// <summary>Leaves out the stale content after a frame. Its header or its end mark shows where that begins.</summary>
    private ReadOnlySpan<byte> TornFrameIn(ReadOnlySpan<byte> rest, uint sum)
    {
        var mark = FrameHeader.EndMark(NextFrame + 1, sum);
        var length = FrameHeader.Read(rest, sum) is { } header
            ? (long)FrameHeader.Bytes + header.Length
            : Math.Max(FrameHeader.Bytes, rest.IndexOf(MemoryMarshal.AsBytes(new ReadOnlySpan<FrameHeader>(in mark))));
        return rest[..(int)Math.Min(length, rest.Length)];
    }

    private void RequireNoLaterFrame(string path, byte[] bytes, int at, uint sum)
    {
        // Megabytes of stale content would match a 32-bit checksum too often, so the number must be possible too.
        var (first, last) = (NextFrame + 1, NextFrame + (bytes.Length / FrameHeader.Bytes));
        for (var next = at; next <= bytes.Length - FrameHeader.Bytes; next++)
        {
            var number = BitConverter.ToInt64(bytes, next + FrameHeader.NumberOffset);
            if (number >= first && number <= last && FrameHeader.Read(bytes.AsSpan(next), sum) is not null)
                throw new CorruptFileException(
                    path,
                    at,
                    $"frame {NextFrame} is corrupt, but frame {number} follows at offset {next}"
                );
        }
    }

    /// <summary>Cuts off a torn frame, and makes the last valid one durable: it may exist only in the page cache.</summary>
    /// <remarks>
    /// A sync alone would do after a kill, but not after a failed sync, because Linux then marks the unwritten pages clean.
    /// Writing the same bytes again is harmless if it is interrupted. Earlier frames were synced before this one was written.
    /// </remarks>
    private void Seal(string path, ReadOnlySpan<byte> lastFrame, long offset)
    {
        using var file = disk.Open(path, FileMode.Open);
        file.Write(lastFrame, offset);
        file.SetLength(offset + lastFrame.Length);
        file.Sync();
    }
}
