namespace Failover.Core.Store;

/// <summary>An immutable typed value; the default means absent. Any thread may keep and read it.</summary>
/// <param name="Bytes">The content, in the type's own encoding.</param>
/// <param name="Collection">Replaces <paramref name="Bytes"/> when the value is too large to copy on each change.</param>
internal readonly record struct Value(DataType Type, Bytes Bytes, Collection? Collection = null)
{
    public bool Exists => Type is not null;

    public long Size => Collection?.Size ?? Bytes.Length;

    /// <summary>Whether it has its own memory, rather than a slice of one of the store's segments.</summary>
    public bool IsLarge => Collection is not null || Bytes.Length > ItemHeap.MaxInlineBytes;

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
    private const int LargeOverhead = 96;

    public const int IndexBytes = 32;

    public bool Exists => Value.Exists;

    /// <summary>Approximate memory use.</summary>
    public long Size => Exists ? Overhead + Key.Length + Value.Size + (Value.IsLarge ? LargeOverhead : 0) : 0;

    public bool IsExpiredAt(long time) => Deadline != 0 && Deadline < time;

    /// <summary>The JSON view, with the TTL that remains at <paramref name="time"/>.</summary>
    public StoredValue ViewAt(long time) =>
        new(
            Value.ToJson(),
            Version,
            new TimeSpan(
                Deadline == 0 ? 0
                : Deadline > time ? Deadline - time
                : TimeSpan.TicksPerMillisecond
            )
        );
}

/// <summary>A persistent data structure: an edit returns a new one that shares most of its memory.</summary>
internal abstract class Collection
{
    /// <summary>Approximate memory use.</summary>
    public abstract long Size { get; }

    /// <summary>The number of records, which bounds the work of reading it whole.</summary>
    public abstract int Records { get; }

    /// <summary>Small edits that build it from the type's empty value, so that it can be copied in slices.</summary>
    public abstract IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild();
}
