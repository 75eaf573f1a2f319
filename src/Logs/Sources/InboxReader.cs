using Microsoft.Win32.SafeHandles;

namespace Failover.Logs.Sources;

/// <summary>Reads one partition of the inbox, batch by batch, while it is written.</summary>
/// <param name="directory">The partition's.</param>
/// <param name="position">Where to begin.</param>
internal sealed class InboxReader(string directory, long position) : IDisposable
{
    private readonly string _partition = Path.GetFileName(directory);
    private byte[] _buffer = new byte[1 << 20];
    private (long Number, long Offset) _at = Segment.Split(position);
    private SafeFileHandle? _file;

    /// <summary>How many events the partition has had up to the position; null if that is unknown.</summary>
    private long? _count;

    /// <returns>Null while there is nothing new.</returns>
    public Batch? Next()
    {
        while (true)
        {
            // Looked for before this one is read: once there is a next one, nothing is added to this one.
            var segments = Segment.From(directory, _at.Number);
            var next = segments.Where(segment => segment.Number > _at.Number).Take(1).ToArray();
            if (_file is null && segments is [var current, ..] && current.Number == _at.Number)
            {
                _count ??= current.CountAt(_at.Offset);
                _file = current.Open();
            }

            var text = _file is null ? [] : _buffer.AsSpan(0, RandomAccess.Read(_file, _buffer, _at.Offset));
            if (_at.Offset == 0 && GapBefore(text) is { } gap)
                return new Batch(_partition, Segment.PositionOf(_at.Number, 0), []) { Loss = gap };
            if (Segment.LastMark(text) is { } mark)
            {
                _count = mark.Count;
                var refused = new List<Refused>();
                var events = Parse(text[..mark.End], refused);
                _at.Offset += mark.End;
                if (events.Count + refused.Count > 0)
                    return new Batch(_partition, Segment.PositionOf(_at.Number, _at.Offset), events)
                    {
                        Refused = refused,
                    };
            }
            else if (text.Length == _buffer.Length)
            {
                _buffer = new byte[_buffer.Length * 2];
            }
            else if (next is [var following])
            {
                var loss = _file is null ? LossBefore(following) : null;
                Dispose();
                _at = (following.Number, 0);
                if (loss is null)
                    continue;
                _count = null;
                return new Batch(_partition, Segment.PositionOf(_at.Number, 0), []) { Loss = loss };
            }
            else
            {
                return null;
            }
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <summary>Compares a segment's first mark with the last one that was read, and skips the difference.</summary>
    private Loss? GapBefore(ReadOnlySpan<byte> segment)
    {
        if (
            _count is not { } read
            || Segment.LastMark(segment[..Math.Min(segment.Length, Segment.Beginning)]) is not (_, var written)
            || written <= read
        )
            return null;
        _count = written;
        return new Loss(
            _partition,
            written - read,
            $"the inbox lacks events {read + 1} to {written} of those that {_partition} accepted: a file was truncated or deleted"
        );
    }

    /// <summary>The segment of the position is gone, and this is the oldest one after it.</summary>
    /// <returns>Null if the partition begins with it.</returns>
    private Loss? LossBefore(Segment oldest)
    {
        if (oldest.CountAt(Segment.Beginning) is not ({ } before and > 0))
            return null;
        // The count at the position was in the deleted segment.
        var isKnown = _at.Number == 0;
        return new Loss(
            _partition,
            isKnown ? before : null,
            $"the store lacks {(isKnown ? "all" : "some")} of the first {before} events that {_partition} accepted, and the inbox no longer has them (failover.logs.limits.replay)"
        );
    }

    private List<LogEvent> Parse(ReadOnlySpan<byte> text, List<Refused> refused)
    {
        var events = new List<LogEvent>(text.Length / 128);
        for (var start = 0; start < text.Length; )
        {
            var line = text[start..];
            line = line[..line.IndexOf((byte)'\n')];
            var position = Segment.PositionOf(_at.Number, _at.Offset + start);
            if (
                line is not ([] or [(byte)'#', ..])
                && LogEvent.Read(line, _partition, position, DateTimeOffset.UnixEpoch, refused) is { } one
            )
                events.Add(one);
            start += line.Length + 1;
        }

        return events;
    }
}
