using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Appends to a partition's log. Records are buffered and become durable one frame at a time.</summary>
/// <remarks>
/// Not thread-safe, except for <see cref="DropBefore"/>. After an exception the end of the log on disk is unknown, and
/// nothing more may be committed.
/// </remarks>
internal sealed class SegmentedLog : IDisposable
{
    /// <summary>
    /// How far zeros are written ahead of the frames. The first write to a preallocated extent changes file system
    /// metadata, which makes fdatasync wait for the journal too.
    /// </summary>
    private const int ZeroedAheadBytes = 256 << 10;

    /// <summary>Reserved at the start of each group. Format 3 has no section header and skips that many bytes.</summary>
    private const int HeaderBytes = FrameHeader.Bytes + SectionHeader.Bytes;

    private static readonly byte[] _zeros = new byte[ZeroedAheadBytes];

    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly DataId _data;
    private readonly int _segmentBytes;
    private readonly MemoryStream _group = new();
    private readonly BinaryWriter _writer;
    private readonly ConcurrentQueue<LogSegment> _segments;

    private LogSegment _active;
    private IDiskFile? _file;
    private int _format;
    private uint _segmentSum;
    private long _offset;
    private long _length;
    private long _zeroedTo;
    private long _nextFrame;
    private long _bytes;
    private long _groupLargest;

    /// <summary>Continues a recovered log. The first commit starts a new segment.</summary>
    public SegmentedLog(IDisk disk, string directory, DataId data, int segmentBytes, LogRecovery recovered)
    {
        _disk = disk;
        _directory = directory;
        _data = data;
        _segmentBytes = segmentBytes;
        _writer = new BinaryWriter(_group);
        _format = recovered.Format;
        _bytes = recovered.Bytes;
        _nextFrame = recovered.NextFrame;
        _segments = new(recovered.Segments);
        _active = recovered.Segments.LastOrDefault() ?? new LogSegment("none", 0);
    }

    /// <summary>Content bytes collected and not yet committed.</summary>
    public int PendingBytes => Math.Max(0, (int)_group.Length - HeaderBytes);

    /// <summary>The length of all frames read and written. Any thread may read it.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(LogEntry entry)
    {
        if (_format == FileFormat.Legacy && EntryCodec.IsExecuted(entry))
            Upgrade();
        BeginGroup();
        _group.Write(entry.Record.Span);
        _groupLargest = Math.Max(_groupLargest, entry.Sequence);
    }

    public void AddTruncation(long sequence)
    {
        BeginGroup();
        new LogMark(IsTruncation: true, sequence).WriteTo(_writer);
    }

    public void AddCommitted(long sequence)
    {
        BeginGroup();
        new LogMark(IsTruncation: false, sequence).WriteTo(_writer);
    }

    /// <summary>Writes the buffered records as one frame and syncs it.</summary>
    public void Commit()
    {
        if (PendingBytes == 0)
            return;
        var frame = _group.GetBuffer().AsSpan(0, (int)_group.Length);
        if (_format == FileFormat.Legacy)
            frame = frame[SectionHeader.Bytes..];
        else
            MemoryMarshal.Write(frame[FrameHeader.Bytes..], new SectionHeader(_data.Value, PendingBytes));
        if (_file is null || _offset + frame.Length > _length)
            Roll(frame.Length);
        MemoryMarshal.Write(frame, FrameHeader.For(frame[FrameHeader.Bytes..], _nextFrame, _segmentSum));
        ZeroAheadOf(_offset + frame.Length);
        _file.Write(frame, _offset);
        _file.Sync();

        _offset += frame.Length;
        _nextFrame++;
        Volatile.Write(ref _bytes, _bytes + frame.Length);
        _active.Contains(_groupLargest);
        _group.SetLength(0);
        _groupLargest = 0;
    }

    /// <summary>Starts a new segment, so that all earlier ones can be deleted.</summary>
    /// <returns>Its first frame.</returns>
    public long StartSegment()
    {
        Invariant.Holds(PendingBytes == 0);
        if (_file is null || _nextFrame != _active.FirstFrame)
            Roll(0);
        return _nextFrame;
    }

    /// <summary>Which frames are still needed when a snapshot covers all entries up to <paramref name="sequence"/>.</summary>
    /// <returns>The first frame of the first segment that must stay.</returns>
    public long FirstNeededFrame(long sequence) =>
        _segments.SkipWhile(s => s != _active && s.LargestSequence <= sequence).First().FirstFrame;

    /// <summary>Deletes the segments before <paramref name="firstFrame"/>: the snapshot on disk replaces them.</summary>
    public void DropBefore(long firstFrame)
    {
        // Not synced: recovery deletes an obsolete segment that reappears after a power failure.
        while (_segments.TryPeek(out var oldest) && oldest.FirstFrame < firstFrame && _segments.TryDequeue(out _))
            _disk.Delete(oldest.Path);
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>The current group starts a segment in the newest format.</summary>
    private void Upgrade()
    {
        DowngradeGuard.Write(_disk, _directory);
        _file?.Dispose();
        (_file, _format) = (null, FileFormat.Newest);
    }

    private void BeginGroup()
    {
        if (_group.Length > 0)
            return;
        _group.SetLength(HeaderBytes);
        _group.Position = HeaderBytes;
    }

    private void ZeroAheadOf(long end)
    {
        if (end <= _zeroedTo)
            return;
        _zeroedTo = Math.Min(_length, end + ZeroedAheadBytes);
        _file!.Write(_zeros.AsSpan(0, (int)(_zeroedTo - end)), end);
    }

    /// <summary>Starts a new segment, replacing the current one if it is empty.</summary>
    [MemberNotNull(nameof(_file))]
    private void Roll(int frameBytes)
    {
        _file?.Dispose();
        var header = new SegmentHeader(_format, _data, _nextFrame);
        _length = Math.Max(_segmentBytes, header.Bytes.Length + frameBytes);
        var path = PartitionFiles.Segment(_directory, _nextFrame);
        // Atomically, so that a bad header always means corruption.
        _disk.WriteAtomically(path, header.Bytes, _length);

        _file = _disk.Open(path, FileMode.Open);
        _segmentSum = header.Sum;
        _zeroedTo = _offset = header.Bytes.Length;
        if (_active.FirstFrame != _nextFrame)
            _segments.Enqueue(_active = new LogSegment(path, _nextFrame));
    }
}
