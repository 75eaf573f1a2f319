using Microsoft.Win32.SafeHandles;

namespace Failover.Logs.Sources;

/// <summary>Reads one partition of the inbox, batch by batch, while it is written.</summary>
/// <param name="directory">The partition's directory.</param>
/// <param name="position">Where to begin.</param>
internal sealed class InboxReader(string directory, long position) : IDisposable
{
    private readonly string _partition = Path.GetFileName(directory);
    private byte[] _buffer = new byte[1 << 20];
    private (long Number, long Offset) _at = Segment.Split(position);
    private SafeFileHandle? _file;

    /// <summary>The current segment has checksums, so a line without one is damaged.</summary>
    private bool _hasChecksums;

    /// <summary>The number of events before the position; null if unknown.</summary>
    private long? _count =
        AcceptedFile.Read(directory) is var end && end.Position == position && position > 0 ? end.Count : null;

    private long Position => Segment.PositionOf(_at.Number, _at.Offset);

    /// <returns>Null while there is nothing new.</returns>
    public Batch? Next()
    {
        // Read before the segments, so that they contain everything that it covers.
        var accepted = AcceptedFile.Read(directory);
        while (true)
        {
            // List the segments before reading this one: once a next one exists, this one is complete.
            var segments = Segment.From(directory, _at.Number);
            var next = segments.Where(segment => segment.Number > _at.Number).Take(1).ToArray();
            if (_file is null && segments is [var current, ..] && current.Number == _at.Number)
            {
                _count ??= current.CountAt(_at.Offset);
                _file = current.Open();
            }

            var text = _file is null ? [] : _buffer.AsSpan(0, RandomAccess.Read(_file, _buffer, _at.Offset));
            if (_at.Offset == 0 && GapBefore(text) is { } gap)
                return new Batch(_partition, Position, []) { Loss = gap };
            if (Segment.LastMark(text) is { } mark)
            {
                var batch = Take(text[..mark.End], mark.Count);
                if (batch is not { Events: [], Refused: [], Loss: null })
                    return batch;
            }
            else if (text.Length == _buffer.Length)
            {
                _buffer = new byte[_buffer.Length * 2];
            }
            else if (next is [var following])
            {
                var loss = _file is null ? LossBefore(following) : null;
                MoveTo(Segment.PositionOf(following.Number, 0));
                if (loss is null)
                    continue;
                _count = null;
                return new Batch(_partition, Position, []) { Loss = loss };
            }
            else
            {
                return accepted.Position > Position ? SkipTo(accepted) : null;
            }
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private void MoveTo(long to)
    {
        Dispose();
        (_at, _hasChecksums) = (Segment.Split(to), false);
    }

    /// <summary>The segments end before the last acknowledged event.</summary>
    private Batch SkipTo(Accepted accepted)
    {
        var read = _count ?? (Position == 0 ? 0 : null);
        var loss =
            read < accepted.Count
                ? Missing(read.Value, accepted.Count)
                : new Loss(
                    _partition,
                    null,
                    $"the inbox lacks the last of the {accepted.Count} events that {_partition} accepted: a file was truncated or deleted"
                );
        _count = accepted.Count;
        MoveTo(accepted.Position);
        return new Batch(_partition, Position, []) { Loss = loss };
    }

    /// <summary>Compares a segment's first mark with the last one that was read, and skips the difference.</summary>
    private Loss? GapBefore(ReadOnlySpan<byte> segment)
    {
        if (Segment.LastMark(segment[..Math.Min(segment.Length, Segment.Beginning)]) is not (_, var written))
            return null;
        var read = _count;
        _count = written;
        return read < written ? Missing(read.Value, written) : null;
    }

    private Loss Missing(long read, long written) =>
        new(
            _partition,
            written - read,
            $"the inbox lacks events {read + 1} to {written} of those that {_partition} accepted: a file was truncated or deleted"
        );

    /// <summary>The position's segment was deleted, and this is the oldest one after it.</summary>
    /// <returns>Null if no events are missing between them.</returns>
    private Loss? LossBefore(Segment oldest)
    {
        if (oldest.CountAt(Segment.Beginning) is not ({ } before and > 0) || before == _count)
            return null;
        // The count at the position was in the deleted segment.
        var isKnown = _at.Number == 0;
        return new Loss(
            _partition,
            isKnown ? before : null,
            $"the store lacks {(isKnown ? "all" : "some")} of the first {before} events that {_partition} accepted, and the inbox no longer has them (failover.logs.limits.replay)"
        );
    }

    /// <summary>Advances over whole groups, and reports the events that they should hold but do not.</summary>
    /// <param name="count">The number in their last mark.</param>
    private Batch Take(ReadOnlySpan<byte> groups, long count)
    {
        var refused = new List<Refused>();
        var events = Parse(groups, refused);
        var damaged = _hasChecksums ? count - _count - events.Count ?? refused.Count : 0;
        var loss =
            damaged > 0
                ? new Loss(
                    _partition,
                    damaged,
                    $"{new Segment(directory, _at.Number).Path} is damaged: it lacks {damaged} of the events up to number {count} that {_partition} accepted"
                )
                : null;
        (_count, _at.Offset) = (count, _at.Offset + groups.Length);
        return new Batch(_partition, Position, events) { Refused = refused, Loss = loss };
    }

    private List<LogEvent> Parse(ReadOnlySpan<byte> text, List<Refused> refused)
    {
        var events = new List<LogEvent>(text.Length / 128);
        _hasChecksums |= Segment.HasChecksums(text);
        ReadOnlySpan<byte> previous = [];
        foreach (var range in text.Split((byte)'\n'))
        {
            var line = text[range];
            var place = Position + range.Start.Value;
            if (line is not ([] or [(byte)'#', ..]))
            {
                if (_hasChecksums && !Segment.IsChecksumOf(line, previous))
                    refused.Add(new("the record fails its checksum", null, line.ToArray(), $"{_partition}:{place}"));
                else if (LogEvent.Read(line, _partition, $"{place}", DateTimeOffset.UnixEpoch, refused) is { } one)
                    events.Add(one);
            }

            previous = line;
        }

        return events;
    }
}
