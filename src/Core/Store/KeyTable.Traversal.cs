using System.Runtime.InteropServices;

namespace Failover.Core.Store;

/// <summary>Enumeration, paging and the search for expired keys.</summary>
internal sealed partial class KeyTable
{
    public const int PrefetchedKeys = 32;

    /// <summary>Keeps the compiler from removing the loads of <see cref="Prefetch"/>.</summary>
    private uint _touched;

    /// <summary>No key has an earlier deadline.</summary>
    public long EarliestDeadline => Expiring == 0 ? long.MaxValue : _root.Earliest;

    public IEnumerable<Item> Items => Addresses.Select(ItemAt);

    /// <summary>The addresses of all items. They stay valid in a copy that is not modified.</summary>
    public IEnumerable<ItemAddress> Addresses
    {
        get
        {
            var addresses = new List<ItemAddress>();
            foreach (var leaf in LeavesFrom(0))
            {
                addresses.Clear();
                foreach (var slot in leaf.Slots)
                {
                    if (!slot.IsEmpty)
                        addresses.Add(slot.At);
                }

                Touch(CollectionsMarshal.AsSpan(addresses));
                foreach (var at in addresses)
                    yield return at;
            }

            // A leaf whose page was reused may have looked empty.
            _heap.ThrowIfUnpinned();
        }
    }

    public Item ItemAt(ItemAddress at) => _heap.Read(at);

    /// <inheritdoc cref="ItemHeap.Borrow"/>
    public Item Borrow(ItemAddress at) => _heap.Borrow(at);

    /// <inheritdoc cref="ItemHeap.BorrowKey"/>
    public Bytes BorrowKey(ItemAddress at) => _heap.BorrowKey(at);

    public ReadOnlySpan<byte> KeyAt(ItemAddress at) => _heap.KeyAt(at);

    /// <summary>
    /// Loads the slots and records of these hashes into the CPU cache. The misses of a tight loop overlap, while those of
    /// consecutive lookups do not, and would dominate a pipeline.
    /// </summary>
    public void Prefetch(ReadOnlySpan<uint> hashes)
    {
        Span<ItemAddress> records = stackalloc ItemAddress[hashes.Length];
        foreach (var hash in hashes)
        {
            var leaf = LeafOf(hash, out _);
            _touched += leaf.Slots[leaf.Home(hash)].Hash;
        }

        for (var i = 0; i < hashes.Length; i++)
        {
            var leaf = LeafOf(hashes[i], out _);
            var index = leaf.Home(hashes[i]);
            while (leaf.Slots[index].Hash != hashes[i] && !leaf.Slots[index].IsEmpty)
                index = leaf.Next(index);
            records[i] = leaf.Slots[index].At;
        }

        Touch(records);
    }

    /// <summary>A page in hash order, which is the same on every replica. Keys with equal hashes share a page.</summary>
    /// <returns>The cursor of the next page; 0 after the last one.</returns>
    public uint Scan(uint cursor, int count, List<Item> page)
    {
        // A small database is returned in one page, regardless of the requested count.
        count = Count <= 32 ? int.MaxValue : count;
        var (order, addresses) = (new List<ulong>(), new List<ItemAddress>());
        foreach (var leaf in LeavesFrom(cursor))
        {
            order.Clear();
            for (var i = 0; i < leaf.Slots.Length; i++)
            {
                if (!leaf.Slots[i].IsEmpty && leaf.Slots[i].Hash >= cursor)
                    order.Add(((ulong)leaf.Slots[i].Hash << 32) | (uint)i);
            }

            order.Sort();
            addresses.Clear();
            for (var i = 0; i < order.Count && i < count - page.Count; i++)
                addresses.Add(leaf.Slots[(int)order[i]].At);
            Touch(CollectionsMarshal.AsSpan(addresses));
            foreach (var entry in order)
            {
                var slot = leaf.Slots[(int)entry];
                if (page.Count >= count && slot.Hash != cursor)
                    return slot.Hash;
                cursor = slot.Hash;
                page.Add(_heap.Read(slot.At));
            }
        }

        return 0;
    }

    /// <summary>Collects expired keys, and tightens the bounds that it visits. They hold for every copy that shares the node.</summary>
    /// <param name="budget">Reduced by each leaf and each key.</param>
    public void FindExpired(long now, List<Bytes> keys, ref int budget) => FindExpired(_root, now, keys, ref budget);

    /// <summary>Loads a record into the CPU cache. See <see cref="Prefetch"/>.</summary>
    public void Touch(ItemAddress at) => _touched += at.Segment == 0 ? 0 : _heap.Touch(at);

    private void Touch(ReadOnlySpan<ItemAddress> records)
    {
        foreach (var at in records)
            Touch(at);
    }

    private long FindExpired(IndexNode node, long now, List<Bytes> keys, ref int budget)
    {
        if (node.Earliest >= now || budget-- <= 0)
            return node.Earliest;
        var earliest = long.MaxValue;
        foreach (var child in node.Children ?? [])
            earliest = Math.Min(earliest, FindExpired(child, now, keys, ref budget));
        foreach (var slot in node.Slots)
        {
            if (slot.IsEmpty || (long)slot.CoarseDeadline << CoarseShift >= Math.Max(earliest, now))
                continue;
            var deadline = _heap.DeadlineAt(slot.At);
            earliest = Math.Min(
                earliest,
                deadline == 0 ? Math.Max(now + TimeSpan.TicksPerDay, (long)uint.MaxValue << CoarseShift) : deadline
            );
            if (deadline != 0 && deadline < now && budget-- > 0)
                keys.Add(_heap.Read(slot.At).Key);
        }

        return node.Earliest = earliest;
    }

    private IEnumerable<IndexNode> LeavesFrom(uint hash)
    {
        for (ulong at = hash; at <= uint.MaxValue; )
        {
            yield return LeafOf((uint)at, out var shift);
            at = ((at >> (shift + Bits)) + 1) << (shift + Bits);
        }
    }
}
