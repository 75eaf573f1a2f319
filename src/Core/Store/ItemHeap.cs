using System.Numerics;
using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store;

/// <summary>The location of a record in an <see cref="ItemHeap"/>. Segment 0 is never used.</summary>
internal readonly record struct ItemAddress(int Segment, int Offset);

/// <summary>
/// Log-structured memory (Rumble et al., FAST 2014): items are appended to segments, where their keys and values never change. So a
/// snapshot shares the segments, and a write copies none of them.
/// </summary>
/// <remarks>One owner writes. Any thread may read a copy.</remarks>
/// <param name="space">Null to allocate ordinary arrays.</param>
internal sealed class ItemHeap(PageSpace? space)
{
    private const int SegmentBytes = PagePool.MaxPageBytes;

    /// <summary>A larger value is a tree, so that a new deadline does not copy it.</summary>
    public const int MaxInlineBytes = 2048;
    public const int HeaderBytes = 24;
    private const int BlockBits = 6;
    private const int BlockMask = (1 << BlockBits) - 1;
    private const int DescriptorBytes = 56;

    /// <summary>More garbage is allowed during a snapshot: evacuating a pinned segment frees nothing, and stores its items twice.</summary>
    private const double RatioWhilePinned = 0.25;

    private (Segment[] Segments, object? Owner)[] _blocks = [];

    /// <summary>Marks the blocks of descriptors that no copy shares; null while the array of blocks itself is shared.</summary>
    private object? _owner;
    private object _identity = new();
    private PageSpace? _space = space;
    private PinHandle? _pin;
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
        public Page Data;

        /// <summary>The value of the segment's only item, if that is not inline.</summary>
        public object? Large;

        /// <summary>Only this heap sets and trusts <see cref="Header.IsFreed"/> here. In a copy the record may still be live.</summary>
        public object? Creator;
        public int Used;
        public int Live;

        /// <summary>The size of <see cref="Large"/> when it was stored. A tree may have been edited in place since.</summary>
        public long LargeBytes;

        /// <summary>An unused descriptor has no value, so its link takes no extra space.</summary>
        public int NextFree
        {
            readonly get => (int)LargeBytes;
            init => LargeBytes = value;
        }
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

    /// <summary>The number of descriptors in the segment table.</summary>
    public int Segments => _highest;

    /// <summary>The index at which <see cref="Defragmenter"/> continues.</summary>
    public int NextToMove { get; set; }

    /// <summary>Small for a small table, because a node may have thousands, each with a segment that is partly filled.</summary>
    private int NextSegmentBytes => (int)Math.Clamp(Math.Max(_live + _garbage, Slack * 4) / 32, 256, SegmentBytes);

    private long Slack => Math.Min(Tolerance.Slack, (4 * _live) + (2 * SegmentBytes));

    /// <param name="pin">If it is set, the items that are read from the copy do not point into pages.</param>
    public ItemHeap Copy(PinHandle? pin)
    {
        (_owner, _unsharedFrom) = (null, _tail == 0 ? 0 : Get(_tail).Used);
        var copy = (ItemHeap)MemberwiseClone();
        (copy._tail, copy._identity, copy._space, copy._pin) = (0, new object(), null, pin);
        return copy;
    }

    public void ThrowIfUnpinned() => _pin?.ThrowIfDisposed();

    public ReadOnlySpan<byte> KeyAt(ItemAddress at)
    {
        var record = Get(at.Segment).Data.Span[at.Offset..];
        return record.Slice(HeaderBytes, MemoryMarshal.AsRef<Header>(record).KeyLength);
    }

    /// <summary>The key of <see cref="Borrow"/>.</summary>
    public Bytes BorrowKey(ItemAddress at)
    {
        ref readonly var page = ref Get(at.Segment).Data;
        return new(new ReadOnlyMemory<byte>(page.Array, page.Offset + at.Offset + HeaderBytes, HeaderAt(at).KeyLength));
    }

    /// <summary>Reads from the first three cache lines of a record.</summary>
    public uint Touch(ItemAddress at)
    {
        var record = Get(at.Segment).Data.Span[at.Offset..];
        return (uint)(record[0] + record[Math.Min(64, record.Length - 1)] + record[Math.Min(128, record.Length - 1)]);
    }

    /// <param name="index">Below <see cref="Segments"/>.</param>
    public RecordTree? TreeAt(int index) => Get(index + 1).Large as RecordTree;

    public long DeadlineAt(ItemAddress at) => HeaderAt(at).Deadline;

    /// <inheritdoc cref="Item.Size"/>
    public long SizeAt(ItemAddress at) => HeaderAt(at).Length + Item.IndexBytes + Get(at.Segment).LargeBytes;

    public Item Read(ItemAddress at)
    {
        if (_pin is null)
            return Borrow(at);
        _pin.ThrowIfDisposed();
        var item = Borrow(at);
        var (keyLength, isInline) = (item.Key.Length, !item.Value.IsLarge);
        var copy = Get(at.Segment).Data.Span[at.Offset..][HeaderBytes..HeaderAt(at).Length].ToArray();
        _pin.ThrowIfDisposed();
        return item with
        {
            Key = new(copy.AsMemory(0, keyLength)),
            Value = isInline
                ? item.Value with
                {
                    Bytes = new(copy.AsMemory(keyLength)),
                }
                : item.Value with
                {
                    Tree = item.Value.Tree is { Pages: not null } tree ? tree.Under(_pin) : item.Value.Tree,
                },
        };
    }

    /// <summary>The item in place. It is valid until the next write, or in a copy until the pin ends.</summary>
    public Item Borrow(ItemAddress at)
    {
        ref var segment = ref Get(at.Segment);
        ref var header = ref MemoryMarshal.AsRef<Header>(segment.Data.Span[at.Offset..]);
        var (start, type) = (segment.Data.Offset + at.Offset + HeaderBytes, DataType.Of(header.Type));
        var value = segment.Large switch
        {
            null => new Value(
                type,
                new Bytes(new ReadOnlyMemory<byte>(segment.Data.Array, start + header.KeyLength, header.ValueLength))
            ),
            RecordTree tree => new Value(type, default, tree),
            var bytes => new Value(type, new Bytes((byte[])bytes)),
        };
        return new Item(
            new Bytes(new ReadOnlyMemory<byte>(segment.Data.Array, start, header.KeyLength)),
            value,
            header.Version,
            header.Deadline
        );
    }

    public ItemAddress Add(in Item item)
    {
        var large = item.Value.IsLarge ? Adopt(item.Value) : null;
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
        var record = segment.Data.Span[at.Offset..];
        MemoryMarshal.Write(record, header);
        item.Key.Span.CopyTo(record[HeaderBytes..]);
        inline.CopyTo(record[(HeaderBytes + header.KeyLength)..]);
        segment.Used += header.Length;
        segment.LargeBytes = LargeBytesOf(item);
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

    /// <summary>Stores the next version of an item's tree in its existing record.</summary>
    /// <returns>False if it is another tree, or if a snapshot may share the record, which is then unchanged.</returns>
    public bool TryUpdate(ItemAddress at, in Item item)
    {
        ref var current = ref Get(at.Segment);
        if (
            item.Value.Tree?.Pages is not { } pages
            || (current.Large as RecordTree)?.Pages != pages
            || current.Data.Generation <= pages.Space.Pinned
        )
            return false;
        ref var segment = ref Own(at.Segment);
        (segment.Large, segment.LargeBytes) = (item.Value.Tree, LargeBytesOf(item));
        ref var header = ref HeaderAt(at);
        (header.Deadline, header.Version, header.Type) = (item.Deadline, item.Version, item.Value.Type.Tag);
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
        var ratio = Tolerance.Ratio + (_space is { Pinned: > 0 } ? RatioWhilePinned : 0);
        if (_garbage <= (_live * ratio) + Math.Max(Slack, 2 * NextSegmentBytes))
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

    /// <summary>Retires all pages. The heap must not be used afterwards.</summary>
    public void Release()
    {
        for (var id = 1; id <= _highest && _space is not null; id++)
            Retire(Get(id));
    }

    /// <returns>A large value, in the form in which this heap can keep it.</returns>
    private object Adopt(in Value value)
    {
        if (_space is null || value is { Tree: null, Type.IsText: false })
            return value.Tree ?? (object)Whole(value.Bytes);
        var tree = value.Tree ?? Splicer.Chunk(value.Bytes.Span, _space);
        tree = tree.Pages?.Space == _space ? tree : tree.CopyTo(_space);
        tree.Pages!.AddKey();
        return tree;
    }

    private static long LargeBytesOf(in Item item) => item.Value.IsLarge ? item.Value.Size + Item.LargeOverhead : 0;

    /// <summary>A slice would keep the rest of its array alive.</summary>
    private static byte[] Whole(Bytes bytes) =>
        MemoryMarshal.TryGetArray(bytes.Memory, out var slice)
        && slice.Array is { } array
        && array.Length == slice.Count
            ? array
            : bytes.Span.ToArray();

    private int TailFor(int length)
    {
        if (_tail != 0 && Get(_tail).Used + length <= Get(_tail).Data.Length)
            return _tail;
        var bytes = 1 << BitOperations.Log2((uint)NextSegmentBytes);
        var fitting =
            bytes > PagePool.MaxVariableBytes && bytes >= length ? bytes : Math.Max(1, bytes / length) * length;
        (_tail, _unsharedFrom) = (Open(fitting, null), 0);
        return _tail;
    }

    private int Open(int bytes, object? large)
    {
        var data = Page.Allocate(_space, bytes);
        var id = _firstFree != 0 ? _firstFree : ++_highest;
        ref var segment = ref Own(id);
        _firstFree = segment.NextFree;
        segment = new Segment
        {
            Data = data,
            Large = large,
            Creator = _identity,
        };
        return id;
    }

    private void Release(int id)
    {
        var segment = Get(id);
        _garbage -= segment.Used;
        Own(id) = new Segment { NextFree = _firstFree };
        _firstFree = id;
        Retire(segment);
    }

    private void Retire(in Segment segment)
    {
        if (_space is null)
            return;
        _space.Retire(segment.Data);
        if (segment.Large is RecordTree tree)
            tree.Pages?.RemoveKey(tree);
    }

    private ref Header HeaderAt(ItemAddress at) =>
        ref MemoryMarshal.AsRef<Header>(Get(at.Segment).Data.Span[at.Offset..]);

    private ref Segment Get(int id) => ref _blocks[id >> BlockBits].Segments[id & BlockMask];

    private ref Segment Own(int id)
    {
        if (_owner is null)
            (_owner, _blocks) = (new object(), [.. _blocks]);
        if (id >> BlockBits == _blocks.Length)
            Array.Resize(ref _blocks, (_blocks.Length * 2) + 1);
        ref var block = ref _blocks[id >> BlockBits];
        if (block.Owner != _owner)
            block = (block.Owner is null ? new Segment[BlockMask + 1] : [.. block.Segments], _owner);
        return ref block.Segments[id & BlockMask];
    }
}
