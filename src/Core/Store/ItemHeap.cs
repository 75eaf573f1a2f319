using System.Runtime.InteropServices;

namespace Failover.Core.Store;

/// <summary>The location of a record in an <see cref="ItemHeap"/>. Segment 0 is never used.</summary>
internal readonly record struct ItemAddress(int Segment, int Offset);

/// <summary>
/// Log-structured memory (Rumble et al., FAST 2014): items are appended to segments and their keys and values never change, so the
/// garbage collector sees one object without references for hundreds of keys, and readers may keep slices.
/// </summary>
/// <remarks>One owner writes. A copy shares all segments, and any thread may read it.</remarks>
internal sealed class ItemHeap
{
    /// <summary>Below the threshold of the large object heap, where allocations trigger full collections.</summary>
    private const int SegmentBytes = 64 * 1024;

    /// <summary>A larger value is a separate object, so that a new deadline does not copy it.</summary>
    public const int MaxInlineBytes = 2048;
    public const int HeaderBytes = 24;
    private const int PageBits = 6;
    private const int PageMask = (1 << PageBits) - 1;
    private const int DescriptorBytes = 40;

    private (Segment[] Segments, object? Owner)[] _pages = [];

    /// <summary>Marks the pages that no copy shares; null while the page array itself is shared.</summary>
    private object? _owner;
    private object _identity = new();
    private int _highest;
    private int _firstFree;
    private int _tail;

    /// <summary>No copy has a record of the tail segment at or after this offset.</summary>
    private int _unsharedFrom;
    private int _hand;
    private long _live;
    private long _garbage;

    private struct Segment
    {
        public byte[]? Data;

        /// <summary>The value of the segment's only item, if that is not inline.</summary>
        public object? Large;

        /// <summary>Only this heap sets and trusts <see cref="Header.IsFreed"/> here. In a copy the record may still be live.</summary>
        public object? Creator;
        public int Used;
        public int Live;
        public int NextFree;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private record struct Header(long Version, long Deadline, int KeyLength, ushort ValueLength, byte Type)
    {
        public bool IsFreed { get; set; }
        public readonly int Length => HeaderBytes + KeyLength + ValueLength;
    }

    public GarbageTolerance Tolerance { get; set; } = GarbageTolerance.Default;

    /// <summary>The bytes of freed records in segments that are still in use.</summary>
    public long Garbage => _garbage;

    /// <summary>The size of the segment table, which does not shrink.</summary>
    public long TableBytes => (long)_highest * DescriptorBytes;

    /// <summary>Small for a small table, because a node may have thousands, each with a segment that is partly filled.</summary>
    private int NextSegmentBytes => (int)Math.Clamp(Math.Max(_live + _garbage, Slack * 4) / 32, 256, SegmentBytes);

    private long Slack => Math.Min(Tolerance.Slack, (4 * _live) + (2 * SegmentBytes));

    public ItemHeap Copy()
    {
        (_owner, _unsharedFrom) = (null, _tail == 0 ? 0 : Get(_tail).Used);
        var copy = (ItemHeap)MemberwiseClone();
        (copy._tail, copy._identity) = (0, new object());
        return copy;
    }

    public ReadOnlySpan<byte> KeyAt(ItemAddress at)
    {
        var record = Get(at.Segment).Data.AsSpan(at.Offset);
        return record.Slice(HeaderBytes, MemoryMarshal.AsRef<Header>(record).KeyLength);
    }

    /// <summary>Reads from the first three cache lines of a record.</summary>
    public uint Touch(ItemAddress at)
    {
        var record = Get(at.Segment).Data.AsSpan(at.Offset);
        return (uint)(record[0] + record[Math.Min(64, record.Length - 1)] + record[Math.Min(128, record.Length - 1)]);
    }

    public long DeadlineAt(ItemAddress at) => HeaderAt(at).Deadline;

    /// <inheritdoc cref="Item.Size"/>
    public long SizeAt(ItemAddress at) =>
        Get(at.Segment).Large is null ? HeaderAt(at).Length + Item.IndexBytes : Read(at).Size;

    public Item Read(ItemAddress at)
    {
        ref var segment = ref Get(at.Segment);
        ref var header = ref MemoryMarshal.AsRef<Header>(segment.Data.AsSpan(at.Offset));
        var (start, type) = (at.Offset + HeaderBytes, DataType.Of(header.Type));
        var value = segment.Large switch
        {
            null => new Value(
                type,
                new Bytes(new ReadOnlyMemory<byte>(segment.Data, start + header.KeyLength, header.ValueLength))
            ),
            Collection collection => new Value(type, default, collection),
            var bytes => new Value(type, new Bytes((byte[])bytes)),
        };
        return new Item(
            new Bytes(new ReadOnlyMemory<byte>(segment.Data, start, header.KeyLength)),
            value,
            header.Version,
            header.Deadline
        );
    }

    public ItemAddress Add(in Item item)
    {
        var large = item.Value.Collection
            ?? (object?)(item.Value.Bytes.Length > MaxInlineBytes ? Whole(item.Value.Bytes) : null);
        var inline = large is null ? item.Value.Bytes.Span : [];
        var header = new Header(
            item.Version,
            item.Deadline,
            item.Key.Length,
            (ushort)inline.Length,
            item.Value.Type.Tag
        );
        var id = large is null ? TailFor(header.Length) : Open(header.Length, large);
        ref var segment = ref Own(id);
        var at = new ItemAddress(id, segment.Used);
        var record = segment.Data.AsSpan(at.Offset);
        MemoryMarshal.Write(record, header);
        item.Key.Span.CopyTo(record[HeaderBytes..]);
        inline.CopyTo(record[(HeaderBytes + header.KeyLength)..]);
        segment.Used += header.Length;
        segment.Live += header.Length;
        _live += header.Length;
        return at;
    }

    /// <summary>Changes the header of a recent record in place.</summary>
    /// <returns>False if a copy may share the record, which is then unchanged.</returns>
    public bool TrySetDeadline(ItemAddress at, long deadline, long version)
    {
        if (at.Segment != _tail || at.Offset < _unsharedFrom)
            return false;
        ref var header = ref HeaderAt(at);
        (header.Deadline, header.Version) = (deadline, version);
        return true;
    }

    public void Free(ItemAddress at)
    {
        ref var header = ref HeaderAt(at);
        var length = header.Length;
        ref var segment = ref Own(at.Segment);
        if (segment.Creator == _identity)
            header.IsFreed = true;
        segment.Live -= length;
        (_live, _garbage) = (_live - length, _garbage + length);
        if (segment.Live == 0 && at.Segment != _tail)
            Release(at.Segment);
    }

    /// <summary>When there is too much garbage, looks at the next few segments for one that is worth evacuating.</summary>
    /// <returns>The addresses of its records that may be live.</returns>
    public List<ItemAddress>? NextToCompact()
    {
        if (_garbage <= (_live * Tolerance.Ratio) + Math.Max(Slack, 2 * NextSegmentBytes))
            return null;
        var (victim, least) = (0, 1 / (1 + Tolerance.Ratio));
        for (var tries = Math.Min(_highest, 128); tries > 0; tries--)
        {
            _hand = _hand < _highest ? _hand + 1 : 1;
            ref var candidate = ref Get(_hand);
            if (_hand != _tail && candidate.Live < candidate.Used * least)
                (victim, least) = (_hand, (double)candidate.Live / candidate.Used);
        }

        if (victim == 0)
            return null;
        var (segment, records) = (Get(victim), new List<ItemAddress>());
        if (segment.Live == 0)
            Release(victim);
        for (var at = new ItemAddress(victim, 0); segment.Live > 0 && at.Offset < segment.Used; )
        {
            ref var header = ref HeaderAt(at);
            if (!header.IsFreed || segment.Creator != _identity)
                records.Add(at);
            at = at with { Offset = at.Offset + header.Length };
        }

        return records;
    }

    /// <summary>A slice would keep the rest of its array alive.</summary>
    private static byte[] Whole(Bytes bytes) =>
        MemoryMarshal.TryGetArray(bytes.Memory, out var slice)
        && slice.Array is { } array
        && array.Length == slice.Count
            ? array
            : bytes.Span.ToArray();

    private int TailFor(int length)
    {
        if (_tail == 0 || Get(_tail).Used + length > Get(_tail).Data?.Length)
            (_tail, _unsharedFrom) = (Open(Math.Max(1, NextSegmentBytes / length) * length, null), 0);
        return _tail;
    }

    private int Open(int bytes, object? large)
    {
        var id = _firstFree != 0 ? _firstFree : ++_highest;
        ref var segment = ref Own(id);
        _firstFree = segment.NextFree;
        segment = new Segment
        {
            Data = GC.AllocateUninitializedArray<byte>(bytes),
            Large = large,
            Creator = _identity,
        };
        return id;
    }

    private void Release(int id)
    {
        _garbage -= Get(id).Used;
        Own(id) = new Segment { NextFree = _firstFree };
        _firstFree = id;
    }

    private ref Header HeaderAt(ItemAddress at) =>
        ref MemoryMarshal.AsRef<Header>(Get(at.Segment).Data.AsSpan(at.Offset));

    private ref Segment Get(int id) => ref _pages[id >> PageBits].Segments[id & PageMask];

    private ref Segment Own(int id)
    {
        if (_owner is null)
            (_owner, _pages) = (new object(), [.. _pages]);
        if (id >> PageBits == _pages.Length)
            Array.Resize(ref _pages, (_pages.Length * 2) + 1);
        ref var page = ref _pages[id >> PageBits];
        if (page.Owner != _owner)
            page = (page.Owner is null ? new Segment[PageMask + 1] : [.. page.Segments], _owner);
        return ref page.Segments[id & PageMask];
    }
}
