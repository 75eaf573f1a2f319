using System.Buffers;
using System.Threading.Channels;
using Failover.Storage.Disk;

namespace Failover.Logs.Sources;

/// <summary>Writes one node's inbox partition with group commit: appends that arrive during a write share the next one.</summary>
internal sealed class InboxWriter : IAsyncDisposable
{
    /// <summary>The size at which a new segment starts.</summary>
    public const int SegmentBytes = 64 << 20;

    private const int GroupBytes = 4 << 20;

    private readonly string _directory;
    private readonly long _limit;
    private readonly TimeProvider _time;
    private readonly Channel<Lines> _waiting = Channel.CreateUnbounded<Lines>(new() { SingleReader = true });
    private readonly Task _writing;

    /// <summary>The number of acknowledged events. A reader reports a loss if it finds fewer.</summary>
    private long _count;
    private long _lastNumber;

    /// <param name="directory">Must have no other writer.</param>
    /// <param name="limit">The maximum backlog, in bytes.</param>
    /// <param name="time">Used to name the segments.</param>
    public InboxWriter(string directory, long limit, TimeProvider time)
    {
        (_directory, _limit, _time) = (directory, limit, time);
        SyncedFiles.CreateDirectory(directory);
        PrivateFiles.Restrict(directory);
        var accepted = AcceptedFile.Read(directory);
        _count = Math.Max(accepted.Count, Segment.CountAfter(Segment.In(directory)) ?? 0);
        _lastNumber = Segment.Split(accepted.Position).Number;
        _writing = Task.Run(Write);
    }

    /// <param name="events">Each ends with a line feed.</param>
    /// <param name="count">The number of events.</param>
    /// <returns>Completes when they are on disk.</returns>
    public Task Append(ReadOnlyMemory<byte> events, int count)
    {
        var lines = new Lines(events, count, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return _waiting.Writer.TryWrite(lines)
            ? lines.Written.Task
            : Task.FromException(new ObjectDisposedException(nameof(InboxWriter)));
    }

    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.TryComplete();
        await _writing;
    }

    private async Task Write()
    {
        var group = new ArrayBufferWriter<byte>(GroupBytes);
        var members = new List<Lines>();
        OpenSegment? open = null;
        AcceptedFile? accepted = null;
        while (await _waiting.Reader.WaitToReadAsync())
        {
            while (group.WrittenCount < GroupBytes && _waiting.Reader.TryRead(out var lines))
            {
                group.Write(lines.Events.Span);
                members.Add(lines);
            }

            try
            {
                var segments = Segment.In(_directory);
                if (segments.Sum(segment => segment.Length) > _limit)
                    throw new SourceFullException($"{_limit} bytes are already queued in {_directory}");
                // The next consumer could not read a file that has been deleted.
                if (open is not null && !segments.Contains(open.Segment))
                    open = Close(open);
                if (open is null || accepted is null)
                {
                    // Opened again for each segment, because it may have been deleted with the previous one.
                    if (accepted is not null)
                        await accepted.DisposeAsync();
                    accepted = null;
                    accepted = new AcceptedFile(_directory, LocalDisk.Sync);
                    open = new OpenSegment(new Segment(_directory, NextNumber(segments)));
                }

                var count = _count + members.Sum(lines => lines.Count);
                open.Append(group, _count, count);
                _count = count;
                accepted.Write(new(count, Segment.PositionOf(open.Segment.Number, open.Length)));
                foreach (var lines in members)
                    lines.Written.SetResult();
                if (open.Length > SegmentBytes)
                    open = Close(open);
            }
            catch (Exception failed)
            {
                foreach (var lines in members)
                    lines.Written.TrySetException(failed);
                // Part of the group may have been written and already read, so it must not be overwritten. An empty file is reused, so
                // that a full disk does not collect one per attempt.
                if (open is { IsEmpty: false })
                    open = Close(open);
            }

            group.ResetWrittenCount();
            members.Clear();
        }

        Close(open);
        if (accepted is not null)
            await accepted.DisposeAsync();
    }

    private static OpenSegment? Close(OpenSegment? segment)
    {
        segment?.Dispose();
        return null;
    }

    private long NextNumber(Segment[] segments) =>
        _lastNumber = Math.Max(
            _time.GetUtcNow().ToUnixTimeSeconds(),
            Math.Max(_lastNumber, segments.LastOrDefault().Number) + 1
        );

    private sealed record Lines(ReadOnlyMemory<byte> Events, int Count, TaskCompletionSource Written);

    private sealed class OpenSegment(Segment segment) : IDisposable
    {
        private readonly FileStream _file = SyncedFiles.Open(segment.Path, FileMode.CreateNew);

        public Segment Segment => segment;

        public long Length => _file.Position;

        /// <summary>A failed write may have left bytes without advancing the position.</summary>
        public bool IsEmpty => Length == 0 && new FileInfo(segment.Path) is { Exists: true, Length: 0 };

        /// <param name="before">The partition's count of events without the group.</param>
        /// <param name="after">The count with it.</param>
        public void Append(ArrayBufferWriter<byte> group, long before, long after)
        {
            if (Length == 0)
                _file.Write(Segment.Mark(before));
            group.Write(Segment.Mark(after));
            _file.Write(group.WrittenSpan);
        }

        public void Dispose() => _file.Dispose();
    }
}
