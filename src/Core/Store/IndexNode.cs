using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store;

/// <summary>An entry in the index of a <see cref="KeyTable"/>.</summary>
internal readonly record struct Slot(uint Hash, uint CoarseDeadline, ItemAddress At)
{
    public bool IsEmpty => At.Segment == 0;
}

/// <summary>A node of a <see cref="KeyTable"/>: a branch, or a leaf whose page is an open-addressed table of slots.</summary>
/// <param name="owner">Only the table with this token may change the node.</param>
internal sealed class IndexNode(object owner)
{
    private const int SlotBytes = 16;

    private Page _page;

    public object Owner => owner;

    /// <summary>Null in a leaf.</summary>
    public IndexNode[]? Children { get; set; }

    public Span<Slot> Slots
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => MemoryMarshal.Cast<byte, Slot>(_page.Span);
    }

    public int Count { get; private set; }

    /// <summary>No key below this node has an earlier deadline.</summary>
    public long Earliest { get; set; } = long.MaxValue;

    public long Bytes => 80 + (Children is null ? _page.Length : 8L * Children.Length);

    private int Capacity => _page.Length / SlotBytes;

    public static IndexNode Leaf(object owner, PageSpace? space, int slots = 4)
    {
        var leaf = new IndexNode(owner);
        leaf.Resize(slots, space);
        return leaf;
    }

    /// <summary>The node that replaces this one in a table that does not own it.</summary>
    public IndexNode MoveTo(object newOwner, PageSpace? space)
    {
        var copy = new IndexNode(newOwner)
        {
            Children = Children is null ? null : [.. Children],
            Count = Count,
            Earliest = Earliest,
        };
        if (Children is not null)
            return copy;
        copy._page = Page.Allocate(space, _page.Length);
        _page.Span.CopyTo(copy._page.Span);
        space?.Retire(_page);
        return copy;
    }

    public void Add(Slot slot, PageSpace? space)
    {
        if ((Count + 1) * 4 > Capacity * 3)
            Resize(Capacity * 2, space);
        Place(slot);
        Count++;
    }

    /// <summary>Linear probing needs no tombstone if the rest of the cluster is placed again.</summary>
    public void RemoveAt(int index, PageSpace? space)
    {
        var slots = Slots;
        slots[index] = default;
        for (var i = Next(index); slots[i] is { IsEmpty: false } moved; i = Next(i))
        {
            slots[i] = default;
            Place(moved);
        }

        if (--Count * 4 < Capacity && Capacity > 16)
            Resize(Capacity / 2, space);
    }

    /// <summary>Turns a leaf into a branch.</summary>
    public void Replace(IndexNode[] children, PageSpace? space)
    {
        space?.Retire(_page);
        (Children, _page, Count) = (children, default, 0);
    }

    /// <summary>Turns a branch into a leaf with the slots of its children, which are leaves.</summary>
    public void Absorb(IndexNode[] children, PageSpace? space)
    {
        Resize(4, space);
        Children = null;
        foreach (var child in children)
        {
            foreach (var slot in child.Slots)
            {
                if (!slot.IsEmpty)
                    Add(slot, space);
            }

            child.Release(space);
        }
    }

    /// <summary>Retires the pages of this node and those below it. Snapshots may still read them.</summary>
    public void Release(PageSpace? space)
    {
        space?.Retire(_page);
        foreach (var child in Children ?? [])
            child.Release(space);
    }

    public int Home(uint hash) => (int)(hash ^ (hash >> 13)) & (Capacity - 1);

    public int Next(int index) => (index + 1) & (Capacity - 1);

    private void Resize(int slots, PageSpace? space)
    {
        var (old, page) = (_page, Page.Allocate(space, slots * SlotBytes));
        page.Span.Clear();
        _page = page;
        foreach (var slot in MemoryMarshal.Cast<byte, Slot>(old.Span))
        {
            if (!slot.IsEmpty)
                Place(slot);
        }

        space?.Retire(old);
    }

    private void Place(Slot slot)
    {
        var slots = Slots;
        var i = Home(slot.Hash);
        while (!slots[i].IsEmpty)
            i = Next(i);
        slots[i] = slot;
    }
}
