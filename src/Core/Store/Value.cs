using Failover.Core.Store.Sets;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store;

/// <summary>A typed value; the default means absent.</summary>
/// <remarks>
/// One that was read from a replica's live map is borrowed: it points into pages, and is valid until that map's next write. Any thread
/// may keep and read any other value.
/// </remarks>
/// <param name="Bytes">The content, in the type's own encoding.</param>
/// <param name="Tree">Replaces <paramref name="Bytes"/> when the value is too large to copy on each change.</param>
internal readonly record struct Value(DataType Type, Bytes Bytes, RecordTree? Tree = null)
{
    public bool Exists => Type is not null;

    /// <summary>Approximate memory use. For a string or a JSON document, its length.</summary>
    public long Size => Tree?.Size ?? Bytes.Length;

    /// <summary>Whether it has its own memory, rather than a slice of one of the store's segments.</summary>
    public bool IsLarge => Tree is not null || Bytes.Length > ItemHeap.MaxInlineBytes;

    /// <summary>The tree of a large hash, list, set, sorted set or stream.</summary>
    public RecordTree? Collection => Tree is { IsText: false } ? Tree : null;

    /// <summary>In a log entry or a snapshot, it is an empty value followed by the edits of <see cref="DataType.Rebuild"/>.</summary>
    public bool IsRebuilt => Collection is not null || IntegerSet.IsPacked(this);

    /// <summary>A string or a JSON document in one piece. A large one is copied.</summary>
    public Bytes Text => Tree is null ? Bytes : Slice(0, Tree.Count);

    /// <summary>A part of <see cref="Text"/>.</summary>
    public Bytes Slice(int start, int length)
    {
        if (Tree is null)
            return new(Bytes.Memory.Slice(start, length));
        var copy = GC.AllocateUninitializedArray<byte>(length);
        Tree.CopyTo(copy, start);
        return new(copy);
    }

    /// <summary>A range of <see cref="Text"/>, in consecutive pieces.</summary>
    public IEnumerable<Bytes> Chunks(int start, int end)
    {
        while (start < end)
        {
            var first = 0;
            var rest = (Tree?.LeafAt(start, out first).Memory ?? Bytes.Memory)[(start - first)..];
            var chunk = rest[..Math.Min(rest.Length, end - start)];
            yield return Tree?.Lend(chunk) ?? new(chunk);
            start += chunk.Length;
        }
    }

    /// <summary>The value as HTTP shows it.</summary>
    public Bytes ToJson() => Type.ToJson(this);

    /// <inheritdoc cref="DataType.ToJsonPieces"/>
    public IEnumerable<Bytes> ToJsonPieces() => Type.ToJsonPieces(this);
}

/// <summary>A key with its value.</summary>
/// <param name="Deadline">The last instant of the replicated clock at which it is readable; 0 if it never expires.</param>
internal readonly record struct Item(Bytes Key, Value Value, long Version, long Deadline)
{
    /// <summary>The record header and an index slot at average load.</summary>
    private const int Overhead = ItemHeap.HeaderBytes + IndexBytes;

    /// <summary>The objects around a value that is not stored inline.</summary>
    public const int LargeOverhead = 192;

    public const int IndexBytes = 32;

    public bool Exists => Value.Exists;

    /// <summary>Approximate memory use.</summary>
    public long Size => Exists ? Overhead + Key.Length + Value.Size + (Value.IsLarge ? LargeOverhead : 0) : 0;

    public bool IsExpiredAt(long time) => Deadline != 0 && Deadline < time;

    /// <summary>Turns a borrowed item into one that any thread may keep. Call it on the thread of the map's owner.</summary>
    public Item Retain()
    {
        var key = new Bytes(Key.Span.ToArray());
        if (!Value.IsLarge)
            return this with { Key = key, Value = Value with { Bytes = new(Value.Bytes.Span.ToArray()) } };
        var pinned = new PinnedValue(Value);
        var retained = this with { Key = key, Value = pinned.Share() };
        pinned.Release();
        return retained;
    }

    /// <summary>The JSON view, with the TTL that remains at <paramref name="time"/>. It is never borrowed.</summary>
    public StoredValue ViewAt(long time) =>
        new(
            Value.Type == DataType.Json && !Value.IsLarge ? new(Value.Bytes.Span.ToArray()) : Value.ToJson(),
            Version,
            new TimeSpan(
                Deadline == 0 ? 0
                : Deadline > time ? Deadline - time
                : TimeSpan.TicksPerMillisecond
            )
        );
}
