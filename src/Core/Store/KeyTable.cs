using System.Diagnostics.CodeAnalysis;

namespace Failover.Core.Store;

/// <summary>
/// The keys of one database: a copy-on-write hash trie whose leaves are open-addressed tables of <see cref="ItemHeap"/>
/// addresses. Each node has a lower bound of the deadlines below it, so the trie is also the expiry index.
/// </summary>
/// <remarks>One owner writes. A copy takes constant time, and any thread may read it.</remarks>
internal sealed partial class KeyTable
{
    private const int Bits = 4;
    private const int TopShift = 32 - Bits;
    private const int MaxSlots = 512;
    private const int MaxMergedKeys = 128;
    private const int MaxIdleTableBytes = 1024;

    /// <summary>A slot holds its deadline in units of about 0.1 s, rounded down.</summary>
    private const int CoarseShift = 20;

    private ItemHeap _heap = new();
    private object _owner = new();
    private Node _root;
    private long _indexBytes;

    public KeyTable() => Reset();

    private readonly record struct Slot(uint Hash, uint CoarseDeadline, ItemAddress At)
    {
        public bool IsEmpty => At.Segment == 0;
    }

    private sealed class Node
    {
        public required object Owner;
        public Node[]? Children;
        public Slot[] Slots = new Slot[4];
        public int Count;
        public long Earliest = long.MaxValue;

        public long Bytes => 80 + (Children is null ? 16L * Slots.Length : 8 << Bits);

        public void Add(Slot slot)
        {
            if (++Count * 4 > Slots.Length * 3)
                Resize(Slots.Length * 2);
            Place(slot);
        }

        /// <summary>Linear probing needs no tombstone if the rest of the cluster is placed again.</summary>
        public void RemoveAt(int index)
        {
            Slots[index] = default;
            for (var i = Next(index); Slots[i] is { IsEmpty: false } moved; i = Next(i))
            {
                Slots[i] = default;
                Place(moved);
            }

            if (--Count * 4 < Slots.Length && Slots.Length > 16)
                Resize(Slots.Length / 2);
        }

        public int Home(uint hash) => (int)(hash ^ (hash >> 13)) & (Slots.Length - 1);

        public int Next(int index) => (index + 1) & (Slots.Length - 1);

        private void Resize(int length)
        {
            var old = Slots;
            Slots = new Slot[length];
            foreach (var slot in old)
            {
                if (!slot.IsEmpty)
                    Place(slot);
            }
        }

        private void Place(Slot slot)
        {
            var i = Home(slot.Hash);
            while (!Slots[i].IsEmpty)
                i = Next(i);
            Slots[i] = slot;
        }
    }

    public int Count { get; private set; }

    /// <summary>The number of keys that have a deadline.</summary>
    public int Expiring { get; private set; }

    /// <summary>The sum of <see cref="Item.Size"/>.</summary>
    public long ItemBytes { get; private set; }

    /// <summary>The size of its items, plus any index memory beyond their estimate. It excludes <see cref="Garbage"/>.</summary>
    public long Size =>
        Count == 0 ? 0 : ItemBytes + _heap.TableBytes + Math.Max(0, _indexBytes - ((long)Item.IndexBytes * Count));

    public long Garbage => _heap.Garbage;

    public void Tolerate(GarbageTolerance tolerance) => _heap.Tolerance = tolerance;

    public KeyTable Copy()
    {
        var copy = (KeyTable)MemberwiseClone();
        (_owner, copy._owner, copy._heap) = (new object(), new object(), _heap.Copy());
        return copy;
    }

    public Item Find(ReadOnlySpan<byte> key)
    {
        var hash = Bytes.HashOf(key);
        var leaf = LeafOf(hash, out _);
        return IndexOf(leaf, hash, key) is >= 0 and var index ? _heap.Read(leaf.Slots[index].At) : default;
    }

    /// <returns>The item in the table's own memory.</returns>
    public Item Set(in Item item) => _heap.Read(Store(item));

    /// <summary>Like <see cref="Set"/>, without reading the item back.</summary>
    public ItemAddress Store(in Item item)
    {
        Compact();
        var key = item.Key.Span;
        var (hash, deadline) = (Bytes.HashOf(key), item.Deadline == 0 ? long.MaxValue : item.Deadline);
        var leaf = OwnLeafOf(hash, deadline, out var shift);
        var slot = new Slot(hash, Coarse(deadline), _heap.Add(item));
        Account(item.Size, item.Deadline, 1);
        if (IndexOf(leaf, hash, key) is >= 0 and var index)
        {
            Free(leaf.Slots[index].At);
            leaf.Slots[index] = slot;
        }
        else
        {
            _indexBytes -= leaf.Bytes;
            leaf.Add(slot);
            if (leaf.Count * 4 >= MaxSlots * 3 && shift >= 0)
                Split(leaf, shift);
            _indexBytes += leaf.Bytes;
        }

        return slot.At;
    }

    /// <summary>Applications often set a deadline right after a write. That record is not stored a second time.</summary>
    /// <param name="deadline">0: none.</param>
    /// <returns>The changed item, if there is one.</returns>
    public Item SetDeadline(ReadOnlySpan<byte> key, long deadline, long version)
    {
        var (hash, bound) = (Bytes.HashOf(key), deadline == 0 ? long.MaxValue : deadline);
        var leaf = OwnLeafOf(hash, bound, out _);
        if (IndexOf(leaf, hash, key) is not (>= 0 and var index))
            return default;
        var slot = leaf.Slots[index];
        var before = _heap.Read(slot.At);
        var after = before with { Version = version, Deadline = deadline };
        if (!_heap.TrySetDeadline(slot.At, deadline, version))
            return Set(after);
        Account(before.Size, before.Deadline, -1);
        Account(after.Size, deadline, 1);
        leaf.Slots[index] = slot with { CoarseDeadline = Coarse(bound) };
        return after;
    }

    /// <returns>The removed item, if there was one.</returns>
    public Item Remove(ReadOnlySpan<byte> key)
    {
        Compact();
        var hash = Bytes.HashOf(key);
        var leaf = OwnLeafOf(hash, long.MaxValue, out var shift);
        if (IndexOf(leaf, hash, key) is not (>= 0 and var index))
            return default;
        var removed = _heap.Read(leaf.Slots[index].At);
        Free(leaf.Slots[index].At);
        _indexBytes -= leaf.Bytes;
        leaf.RemoveAt(index);
        _indexBytes += leaf.Bytes;
        if (Count == 0 && (_root.Children is not null || _heap.TableBytes > MaxIdleTableBytes))
            Reset();
        else if (leaf.Count <= MaxMergedKeys >> Bits && shift < TopShift)
            MergeSiblings(hash, shift);
        return removed;
    }

    [MemberNotNull(nameof(_root))]
    private void Reset()
    {
        (_root, _heap) = (new Node { Owner = _owner }, new ItemHeap { Tolerance = _heap.Tolerance });
        _indexBytes = _root.Bytes;
    }

    /// <summary>Turns the parent of an owned leaf back into a leaf, if few keys are left below it.</summary>
    private void MergeSiblings(uint hash, int leafShift)
    {
        var parent = _root;
        for (var shift = TopShift; shift > leafShift + Bits && parent.Children is { } level; shift -= Bits)
            parent = level[ChildOf(hash, shift)];
        if (
            parent.Children is not { } children
            || children.Sum(c => c.Children is null ? c.Count : MaxSlots) > MaxMergedKeys
        )
            return;

        _indexBytes -= parent.Bytes + children.Sum(child => child.Bytes);
        (parent.Children, parent.Slots) = (null, new Slot[4]);
        foreach (var slot in children.SelectMany(child => child.Slots).Where(slot => !slot.IsEmpty))
            parent.Add(slot);
        _indexBytes += parent.Bytes;
    }

    private void Free(ItemAddress at)
    {
        Account(_heap.SizeAt(at), _heap.DeadlineAt(at), -1);
        _heap.Free(at);
    }

    private void Account(long size, long deadline, int sign)
    {
        Count += sign;
        ItemBytes += sign * size;
        Expiring += deadline == 0 ? 0 : sign;
    }

    /// <summary>Moves the live items of at most one segment.</summary>
    public void Compact()
    {
        if (_heap.NextToCompact() is { } records)
            Move(records);
    }

    private void Move(List<ItemAddress> records)
    {
        var moved = 0;
        for (var i = 0; i < records.Count; i++)
        {
            var hash = Bytes.HashOf(_heap.KeyAt(records[i]));
            var leaf = OwnLeafOf(hash, long.MaxValue, out _);
            for (var index = leaf.Home(hash); leaf.Slots[index] is { IsEmpty: false } slot; index = leaf.Next(index))
            {
                if (slot.At != records[i])
                    continue;
                leaf.Slots[index] = slot with { At = _heap.Add(_heap.Read(slot.At)) };
                records[moved++] = slot.At;
                break;
            }
        }

        // Last, because the segment is released with its last live record.
        for (var i = 0; i < moved; i++)
            _heap.Free(records[i]);
    }

    private int IndexOf(Node leaf, uint hash, ReadOnlySpan<byte> key)
    {
        for (var i = leaf.Home(hash); !leaf.Slots[i].IsEmpty; i = leaf.Next(i))
        {
            if (leaf.Slots[i].Hash == hash && _heap.KeyAt(leaf.Slots[i].At).SequenceEqual(key))
                return i;
        }

        return -1;
    }

    /// <param name="shift">Selects the bits that would split the leaf; negative if none are left.</param>
    private Node LeafOf(uint hash, out int shift)
    {
        var node = _root;
        for (shift = TopShift; node.Children is { } children; shift -= Bits)
            node = children[ChildOf(hash, shift)];
        return node;
    }

    /// <summary>Copies the shared nodes on the path, and lowers their bounds to the deadline.</summary>
    private Node OwnLeafOf(uint hash, long deadline, out int shift)
    {
        ref Node node = ref _root;
        for (shift = TopShift; ; shift -= Bits)
        {
            if (node.Owner != _owner)
                node = new Node
                {
                    Owner = _owner,
                    Children = node.Children is null ? null : [.. node.Children],
                    Slots = [.. node.Slots],
                    Count = node.Count,
                    Earliest = node.Earliest,
                };
            node.Earliest = Math.Min(node.Earliest, deadline);
            if (node.Children is not { } children)
                return node;
            node = ref children[ChildOf(hash, shift)];
        }
    }

    private void Split(Node leaf, int shift)
    {
        var children = new Node[1 << Bits];
        for (var i = 0; i < children.Length; i++)
            children[i] = new Node
            {
                Owner = _owner,
                Earliest = leaf.Earliest,
                Slots = new Slot[MaxSlots >> (Bits - 1)],
            };
        foreach (var slot in leaf.Slots)
        {
            if (!slot.IsEmpty)
                children[ChildOf(slot.Hash, shift)].Add(slot);
        }

        (leaf.Children, leaf.Slots, leaf.Count) = (children, [], 0);
        _indexBytes += children.Sum(child => child.Bytes);
    }

    private static uint Coarse(long deadline) => (uint)Math.Min(deadline >> CoarseShift, uint.MaxValue);

    private static int ChildOf(uint hash, int shift) => (int)(hash >> shift) & ((1 << Bits) - 1);
}
