using System.Diagnostics;

namespace Failover.Node.Feed;

/// <summary>A <see cref="WatchRequest"/> and its events, as they travel between nodes. Values travel as JSON.</summary>
internal static class WatchCodec
{
    private enum Kind : byte
    {
        Change,
        Complete,
        Unavailable,
        Available,
        Progress,
        Interrupted,
    }

    public static Bytes Encode(WatchRequest request)
    {
        var buffer = new PackedBuffer();
        buffer.Write(request.Filter.Text);
        Write(buffer, request.Filter.IsPrefix);
        buffer.Write(request.Heartbeat.Ticks);
        Write(buffer, request.After is not null);
        Write(buffer, [.. request.Partitions.Select((p, i) => new Mark(p, request.After?[i] ?? default))]);
        return buffer.Take();
    }

    public static WatchRequest DecodeRequest(Bytes encoded)
    {
        var reader = new PackedReader(encoded.Memory);
        var filter = new KeyFilter(reader.ReadText(), reader.ReadFlag());
        var (heartbeat, resumes) = (new TimeSpan(reader.ReadNumber()), reader.ReadFlag());
        var marks = ReadMarks(ref reader);
        return new(
            filter,
            Array.ConvertAll(marks, mark => mark.Partition),
            resumes ? Array.ConvertAll(marks, mark => mark.Bookmark) : null,
            heartbeat
        );
    }

    public static void Write(PackedBuffer buffer, FeedEvent next)
    {
        Write(buffer, next.Marks);
        switch (next)
        {
            case FeedEvent.Change change:
                WriteBeforeValue(buffer, change);
                buffer.Write(change.Value?.ToJson() ?? default);
                WriteAfterValue(buffer, change);
                break;
            case FeedEvent.Unavailable fault:
                buffer.Write((byte)Kind.Unavailable);
                buffer.Write(fault.Detail);
                break;
            case FeedEvent.Interrupted interrupted:
                buffer.Write((byte)Kind.Interrupted);
                Write(buffer, Array.ConvertAll(interrupted.Partitions, p => new Mark(p, default)));
                buffer.Write(interrupted.Cause?.Reason ?? "");
                buffer.Write(interrupted.Cause?.Detail ?? "");
                break;
            default:
                buffer.Write(
                    (byte)(
                        next switch
                        {
                            FeedEvent.Complete => Kind.Complete,
                            FeedEvent.Available => Kind.Available,
                            FeedEvent.Progress => Kind.Progress,
                            _ => throw new UnreachableException($"Unhandled event: {next}"),
                        }
                    )
                );
                break;
        }
    }

    /// <summary>The same encoding of a change, without rendering its value whole. Each piece is valid until the next is requested.</summary>
    /// <remarks>The length precedes the value, which is therefore rendered twice. The pieces of the first pass are empty.</remarks>
    public static IEnumerable<Bytes> InPieces(FeedEvent.Change change, Value value)
    {
        var length = 0L;
        foreach (var piece in value.ToJsonPieces())
        {
            length += piece.Length;
            yield return default;
        }

        var buffer = new PackedBuffer();
        Write(buffer, change.Marks);
        WriteBeforeValue(buffer, change);
        buffer.Write(length);
        yield return buffer.Take();
        foreach (var piece in value.ToJsonPieces())
            yield return piece;
        WriteAfterValue(buffer, change);
        yield return buffer.Take();
    }

    public static List<FeedEvent> DecodeEvents(Bytes encoded)
    {
        List<FeedEvent> events = [];
        for (var reader = new PackedReader(encoded.Memory); !reader.IsAtEnd; )
        {
            var marks = ReadMarks(ref reader);
            events.Add(ReadEvent(ref reader) with { Marks = marks });
        }
        return events;
    }

    private static FeedEvent ReadEvent(ref PackedReader reader) =>
        (Kind)reader.ReadByte() switch
        {
            Kind.Change => new FeedEvent.Change(
                reader.ReadText(),
                reader.ReadText() is { Length: > 0 } json ? new Value(DataType.Json, json) : null,
                reader.ReadNumber(),
                reader.ReadFlag()
            ),
            Kind.Complete => new FeedEvent.Complete(),
            Kind.Unavailable => new FeedEvent.Unavailable($"{reader.ReadText()}"),
            Kind.Available => new FeedEvent.Available(),
            Kind.Progress => new FeedEvent.Progress(),
            Kind.Interrupted => new FeedEvent.Interrupted(
                Array.ConvertAll(ReadMarks(ref reader), mark => mark.Partition),
                new FeedEvent.Gap($"{reader.ReadText()}", $"{reader.ReadText()}") is { Reason.Length: > 0 } gap
                    ? gap
                    : null
            ),
            var kind => throw new InvalidDataException($"unknown watch event kind ({kind})"),
        };

    private static void WriteBeforeValue(PackedBuffer buffer, FeedEvent.Change change)
    {
        buffer.Write((byte)Kind.Change);
        buffer.Write(change.Key);
    }

    private static void WriteAfterValue(PackedBuffer buffer, FeedEvent.Change change)
    {
        buffer.Write(change.Version);
        Write(buffer, change.Expired);
    }

    private static void Write(PackedBuffer buffer, bool flag) => buffer.Write((byte)(flag ? 1 : 0));

    private static void Write(PackedBuffer buffer, Mark[] marks)
    {
        buffer.Write(marks.LongLength);
        foreach (var (partition, (entry, delivered)) in marks)
        {
            foreach (var number in (ReadOnlySpan<long>)[partition, entry.Epoch.Value, entry.Sequence, delivered])
                buffer.Write(number);
        }
    }

    private static Mark[] ReadMarks(ref PackedReader reader)
    {
        var marks = new Mark[reader.ReadCount()];
        for (var i = 0; i < marks.Length; i++)
        {
            var partition = (int)reader.ReadNumber();
            var entry = new Position(new Epoch(reader.ReadNumber()), reader.ReadNumber());
            marks[i] = new(partition, new(entry, (int)reader.ReadNumber()));
        }
        return marks;
    }
}
