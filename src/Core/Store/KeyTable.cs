using Failover.Core.Store.Pages;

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

    private PageSpace? _space;
    private ItemHeap _heap;
    private object _owner = new();
    private IndexNode _root;
    private long _indexBytes;

    /// <param name="space">Null to allocate ordinary arrays.</param>
    public KeyTable(PageSpace? space = null)
    {
        (_space, _heap, _root) = (space, new ItemHeap(space), IndexNode.Leaf(_owner, space));
        _indexBytes = _root.Bytes;
    }

    public int Count { get; private set; }

    /// <summary>The number of keys that have a deadline.</summary>
    public int Expiring { get; private set; }

    /// <summary>The sum of <see cref="Item.Size"/>.</summary>
    public long ItemBytes { get; private set; }

    /// <summary>The size of its items, plus any index memory beyond their estimate. It excludes <see cref="Garbage"/>.</summary>
    public long Size =>
        Count == 0 ? 0 : ItemBytes + _heap.TableBytes + Math.Max(0, _indexBytes - ((long)Item.IndexBytes * Count));

    public ItemHeap Heap => _heap;

    public long Garbage => _heap.Garbage;

    public void Tolerate(GarbageTolerance tolerance) => _heap.Tolerance = tolerance;

    /// <summary>A write to the copy allocates ordinary arrays, and frees nothing.</summary>
    /// <inheritdoc cref="ItemHeap.Copy"/>
    public KeyTable Copy(PinHandle? pin = null)
    {
        var copy = (KeyTable)MemberwiseClone();
        (_owner, copy._owner, copy._space, copy._heap) = (new object(), new object(), null, _heap.Copy(pin));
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
        var key = item.Key.Span;
        var (hash, deadline) = (Bytes.HashOf(key), item.Deadline == 0 ? long.MaxValue : item.Deadline);
        var leaf = OwnLeafOf(hash, deadline, out var shift);
        var index = IndexOf(leaf, hash, key);
        if (index >= 0 && item.Value.Tree is not null && TryUpdate(ref leaf.Slots[index], item, deadline))
            return leaf.Slots[index].At;
        var slot = new Slot(hash, Coarse(deadline), _heap.Add(item));
        Account(item.Size, item.Deadline, 1);
        if (index >= 0)
        {
            Free(leaf.Slots[index].At);
            leaf.Slots[index] = slot;
        }
        else
        {
            _indexBytes -= leaf.Bytes;
            leaf.Add(slot, _space);
            if (leaf.Count * 4 >= MaxSlots * 3 && shift >= 0)
                Split(leaf, shift);
            _indexBytes += leaf.Bytes;
        }

        // Last, because the item may be borrowed from the segment that this frees. The new record is in no such segment.
        Compact();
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

    /// <returns>Whether the key existed.</returns>
    public bool Remove(ReadOnlySpan<byte> key)
    {
        var hash = Bytes.HashOf(key);
        var leaf = OwnLeafOf(hash, long.MaxValue, out var shift);
        if (IndexOf(leaf, hash, key) is not (>= 0 and var index))
            return false;
        Free(leaf.Slots[index].At);
        _indexBytes -= leaf.Bytes;
        leaf.RemoveAt(index, _space);
        _indexBytes += leaf.Bytes;
        if (Count == 0 && (_root.Children is not null || _heap.TableBytes > MaxIdleTableBytes))
            Reset();
        else if (leaf.Count <= MaxMergedKeys >> Bits && shift < TopShift)
            MergeSiblings(hash, shift);
        Compact();
        return true;
    }

    /// <summary>Retires all pages. The table must not be used afterwards.</summary>
    public void Release() => Release(_root, _heap, _space);

    private static void Release(IndexNode root, ItemHeap heap, PageSpace? space)
    {
        if (space is null)
            return;
        root.Release(space);
        heap.Release();
    }

    private void Reset()
    {
        var (root, heap) = (_root, _heap);
        (_root, _heap) = (IndexNode.Leaf(_owner, _space), new ItemHeap(_space) { Tolerance = heap.Tolerance });
        _indexBytes = _root.Bytes;
        Release(root, heap, _space);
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
        parent.Absorb(children, _space);
        _indexBytes += parent.Bytes;
    }

    private bool TryUpdate(ref Slot slot, in Item item, long bound)
    {
        var (size, deadline) = (_heap.SizeAt(slot.At), _heap.DeadlineAt(slot.At));
        if (!_heap.TryUpdate(slot.At, item))
            return false;
        Account(size, deadline, -1);
        Account(item.Size, item.Deadline, 1);
        slot = slot with { CoarseDeadline = Coarse(bound) };
        return true;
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
                leaf.Slots[index] = slot with { At = _heap.Add(_heap.Borrow(slot.At)) };
                records[moved++] = slot.At;
                break;
            }
        }

        // Last, because the segment is released with its last live record.
        for (var i = 0; i < moved; i++)
            _heap.Free(records[i]);
    }

    private int IndexOf(IndexNode leaf, uint hash, ReadOnlySpan<byte> key)
    {
        var slots = leaf.Slots;
        for (var i = leaf.Home(hash); !slots[i].IsEmpty; i = leaf.Next(i))
        {
            if (slots[i].Hash == hash && _heap.KeyAt(slots[i].At).SequenceEqual(key))
                return i;
        }

        return -1;
    }

    /// <param name="shift">Selects the bits that would split the leaf; negative if none are left.</param>
    private IndexNode LeafOf(uint hash, out int shift)
    {
        var node = _root;
        for (shift = TopShift; node.Children is { } children; shift -= Bits)
            node = children[ChildOf(hash, shift)];
        return node;
    }

    /// <summary>Copies the shared nodes on the path, and lowers their bounds to the deadline.</summary>
    private IndexNode OwnLeafOf(uint hash, long deadline, out int shift)
    {
        ref IndexNode node = ref _root;
        for (shift = TopShift; ; shift -= Bits)
        {
            if (node.Owner != _owner)
                node = node.MoveTo(_owner, _space);
            node.Earliest = Math.Min(node.Earliest, deadline);
            if (node.Children is not { } children)
                return node;
            node = ref children[ChildOf(hash, shift)];
        }
    }

    private void Split(IndexNode leaf, int shift)
    {
        var children = new IndexNode[1 << Bits];
        for (var i = 0; i < children.Length; i++)
        {
            children[i] = IndexNode.Leaf(_owner, _space, MaxSlots >> (Bits - 1));
            children[i].Earliest = leaf.Earliest;
        }

        foreach (var slot in leaf.Slots)
        {
            if (!slot.IsEmpty)
                children[ChildOf(slot.Hash, shift)].Add(slot, _space);
        }

        leaf.Replace(children, _space);
        _indexBytes += children.Sum(child => child.Bytes);
    }

    private static uint Coarse(long deadline) => (uint)Math.Min(deadline >> CoarseShift, uint.MaxValue);

    private static int ChildOf(uint hash, int shift) => (int)(hash >> shift) & ((1 << Bits) - 1);
}
