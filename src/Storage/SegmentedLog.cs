using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Appends to the shared log. Records are buffered and become durable one frame at a time.</summary>
/// <remarks>Not thread-safe. After an exception the end of the log on disk is unknown, and nothing more may be committed.</remarks>
internal sealed class SegmentedLog : IDisposable
{
    /// <summary>
    /// How far zeros are written ahead of the frames. The first write to a preallocated extent changes file system
    /// metadata, which makes fdatasync wait for the journal too.
    /// </summary>
    private const int ZeroedAheadBytes = 256 << 10;

    private const int PageBytes = 4096;

    /// <summary>How long obsolete content may wait to be overwritten by frames. It includes the values of deleted keys.</summary>
    public static readonly TimeSpan KeepObsolete = TimeSpan.FromMinutes(1);

    /// <summary>Spreads the zeroing of a segment, so that few commits wait for it.</summary>
    public static readonly TimeSpan EraseEvery = TimeSpan.FromMilliseconds(100);

    private static readonly byte[] _zeros = new byte[ZeroedAheadBytes];

    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly DataId _id;
    private readonly int _segmentBytes;
    private readonly MemoryStream _group = new();
    private readonly BinaryWriter _writer;
    private readonly Queue<LogSegment> _segments;
    private readonly Queue<(string Path, TimeSpan EraseAt)> _spares = new();

    private LogSegment _active;
    private bool _isRecycled;
    private IDiskFile? _file;
    private uint _segmentSum;
    private long _offset;
    private long _length;
    private long _zeroedTo;

    /// <summary>When to zero more of the active segment. Null if it has no stale content.</summary>
    private TimeSpan? _zeroAt;

    /// <summary>When to replace the active segment. Null unless snapshots have superseded all its frames.</summary>
    private TimeSpan? _retireAt;

    /// <summary>The replica of the open section, and where that begins in the group.</summary>
    private (DataId Replica, int At)? _section;

    /// <summary>Continues a recovered log. The first commit starts a new segment.</summary>
    public SegmentedLog(IDisk disk, LogReader recovered, int segmentBytes)
    {
        (_disk, _segmentBytes) = (disk, segmentBytes);
        (_directory, _id) = (recovered.Directory, recovered.Id);
        _writer = new BinaryWriter(_group);
        NextFrame = recovered.NextFrame;
        _segments = new(recovered.Segments);
        _active = recovered.Segments.LastOrDefault() ?? new LogSegment("none", 0);
        BeginGroup();
    }

    /// <summary>Called when a new segment exists, before anything is written to it.</summary>
    public Action? Rolled { get; init; }

    /// <summary>
    /// How many obsolete segments are kept, to be overwritten by later ones. Their blocks are allocated, so they need no
    /// zeros ahead of the frames.
    /// </summary>
    public int MaxSpares { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The frame that the buffered records will be in.</summary>
    public long NextFrame { get; private set; }

    public IEnumerable<LogSegment> Segments => _segments;

    /// <summary>Content bytes collected and not yet committed.</summary>
    public int PendingBytes => (int)_group.Length - FrameHeader.Bytes;

    /// <summary>Whether <see cref="EraseObsolete"/> has work left, now or later.</summary>
    public bool HasObsolete => _spares.Count > 0 || _zeroAt is not null || _retireAt is not null;

    private TimeSpan Now => Time.GetElapsedTime(startingTimestamp: 0);

    private Span<byte> Buffered => _group.GetBuffer().AsSpan(0, (int)_group.Length);

    /// <summary>Names the replica of the records that follow in this frame.</summary>
    public void Select(DataId replica)
    {
        if (_section?.Replica == replica)
            return;
        EndSection();
        _section = (replica, (int)_group.Length);
        _group.Write(_zeros, 0, SectionHeader.Bytes);
    }

    public void Add(LogEntry entry) => _group.Write(entry.Record.Span);

    public void Add(LogMark mark) => mark.WriteTo(_writer);

    /// <summary>Writes the buffered records as one frame and syncs it.</summary>
    public void Commit()
    {
        if (PendingBytes == 0)
            return;
        EndSection();
        var frame = Buffered;
        if (_file is null || _offset + frame.Length > _length)
            Roll(frame.Length);
        MemoryMarshal.Write(frame, FrameHeader.For(frame[FrameHeader.Bytes..], NextFrame, _segmentSum));
        if (_isRecycled)
            AddEndMark();
        else
            ZeroAheadOf(_offset + frame.Length);
        _file.Write(Buffered, _offset);
        _file.Sync();

        _offset += frame.Length;
        NextFrame++;
        _active.Bytes += frame.Length;
        _retireAt = null;
        BeginGroup();
    }

    /// <returns>The first frame of the segment that holds <paramref name="frame"/>, or of the newest one.</returns>
    public long SegmentOf(long frame) => _segments.LastOrDefault(s => s.FirstFrame <= frame)?.FirstFrame ?? NextFrame;

    /// <summary>Forgets the segments before <paramref name="firstFrame"/>, which recovery must already skip.</summary>
    /// <returns>
    /// The files that do not become spares. Deleting them needs no sync: recovery deletes an obsolete segment that reappears.
    /// </returns>
    public List<string> DropBefore(long firstFrame)
    {
        List<string> paths = [];
        while (_segments.TryPeek(out var oldest) && oldest.FirstFrame < firstFrame && _segments.TryDequeue(out _))
        {
            if (oldest.IsRecyclable && _spares.Count < MaxSpares)
                _spares.Enqueue((oldest.Path, Now + KeepObsolete));
            else
                paths.Add(oldest.Path);
        }
        return paths;
    }

    /// <summary>Notes that no replica needs any frame. Unless another one follows, the active segment is obsolete too.</summary>
    public void Supersede()
    {
        if (_active.Bytes > 0)
            _retireAt ??= Now + KeepObsolete;
    }

    /// <summary>Takes one short step to remove what has been obsolete for <see cref="KeepObsolete"/>.</summary>
    /// <param name="all">Removes all of it now, because the log closes.</param>
    /// <returns>The files to delete.</returns>
    public List<string> EraseObsolete(bool all)
    {
        var due = all ? TimeSpan.MaxValue : Now;
        if (_retireAt <= due)
        {
            (_active.IsRecyclable, _zeroAt, _retireAt) = (false, null, null);
            Roll(frameBytes: 0);
        }

        if (_zeroAt <= due)
        {
            ZeroUpTo(all ? _length : _zeroedTo + ZeroedAheadBytes);
            _file!.Sync();
            _zeroAt = _zeroedTo < _length ? Now + EraseEvery : null;
        }

        List<string> paths = [];
        while (_spares.TryPeek(out var oldest) && oldest.EraseAt <= due)
            paths.Add(_spares.Dequeue().Path);
        return paths;
    }

    public void Dispose() => _file?.Dispose();

    private void BeginGroup()
    {
        _group.SetLength(FrameHeader.Bytes);
        _group.Position = FrameHeader.Bytes;
    }

    private void EndSection()
    {
        if (_section is not var (replica, at))
            return;
        var length = (int)_group.Length - at - SectionHeader.Bytes;
        MemoryMarshal.Write(_group.GetBuffer().AsSpan(at), new SectionHeader(replica.Value, length));
        _section = null;
    }

    /// <summary>Also fills the last page, which the kernel would have to read first if it has left the cache.</summary>
    private void AddEndMark()
    {
        var mark = FrameHeader.EndMark(NextFrame + 1, _segmentSum);
        _group.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<FrameHeader>(in mark)));
        _group.Write(_zeros, 0, (int)(-(_offset + _group.Length) & (PageBytes - 1)));
        _zeroedTo = Math.Max(_zeroedTo, _offset + _group.Length);
    }

    private void ZeroAheadOf(long end)
    {
        if (end <= _zeroedTo)
            return;
        _zeroedTo = end;
        // In proportion to the segment, so that a nearly idle log stays small.
        ZeroUpTo(end + Math.Min(ZeroedAheadBytes, 8 * end));
    }

    private void ZeroUpTo(long end)
    {
        while (Math.Min(Math.Min(end, _length) - _zeroedTo, ZeroedAheadBytes) is > 0 and var count)
        {
            _file!.Write(_zeros.AsSpan(0, (int)count), _zeroedTo);
            _zeroedTo += count;
        }
    }

    /// <summary>Starts a new segment, replacing the current one if it is empty.</summary>
    /// <param name="frameBytes">With 0 the segment has only a header, so that a nearly full disk does not fail an idle log.</param>
    [MemberNotNull(nameof(_file))]
    private void Roll(int frameBytes)
    {
        // Less than this frame is left. It needs no sync, because recovery cuts off stale content.
        if (_zeroAt is not null)
            ZeroUpTo(_length);
        _file?.Dispose();
        var header = new SegmentHeader(FileFormat.Shared, _id, NextFrame);
        _length = Math.Max(frameBytes > 0 ? _segmentBytes : 0, header.Bytes.Length + frameBytes);
        var path = LogSegment.PathIn(_directory, NextFrame);
        _isRecycled = _length == _segmentBytes && _spares.Count > 0;
        _zeroAt = _isRecycled ? _spares.Peek().EraseAt : null;
        // Either way the header is durable before the name, so that a bad header always means corruption.
        if (_isRecycled)
            header = Recycle(_spares.Dequeue().Path, path);
        else
            _disk.WriteAtomically(path, header.Bytes, reserve: _length);

        _file = _disk.Open(path, FileMode.Open);
        _segmentSum = header.Sum;
        _zeroedTo = _offset = header.Bytes.Length;
        if (_active.FirstFrame != NextFrame)
            _segments.Enqueue(_active = new LogSegment(path, NextFrame));
        _active.IsRecyclable = _length == _segmentBytes;
        Rolled?.Invoke();
    }

    private SegmentHeader Recycle(string spare, string path)
    {
        var header = new SegmentHeader(FileFormat.Recycled, _id, NextFrame);
        var start = new byte[header.Bytes.Length + FrameHeader.Bytes];
        header.Bytes.CopyTo(start, 0);
        MemoryMarshal.Write(start.AsSpan(header.Bytes.Length), FrameHeader.EndMark(NextFrame, header.Sum));
        using (var file = _disk.Open(spare, FileMode.Open))
        {
            file.Write(start, 0);
            file.Sync();
        }
        _disk.Move(spare, path);
        return header;
    }
}
