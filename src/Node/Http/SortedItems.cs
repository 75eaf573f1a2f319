using System.Runtime.InteropServices;
using Failover.Core.Store.Trees;

namespace Failover.Node.Http;

/// <summary>The unexpired items of several partitions, in key order.</summary>
/// <remarks>
/// The index takes 16 bytes for each item. It is in native memory, because a large managed array would cause a full garbage
/// collection.
/// </remarks>
internal sealed unsafe class SortedItems : IDisposable
{
    private const int DigitBytes = 7;

    /// <summary>Fewer entries are sorted by comparing their keys, and so are those that many digits have not told apart.</summary>
    private const int MinRadixEntries = 24;
    private const int MaxRadixLevels = 16;

    /// <summary>Items are mostly read in order, and each is somewhere else in memory.</summary>
    private const int PrefetchedItems = 32;

    private readonly (KeyTable Keys, StoredMap Map)[] _tables;
    private readonly Comparison<Entry> _byKey;
    private Entry* _index;

    /// <param name="Digit">See <see cref="DigitOf"/>.</param>
    private record struct Entry(ulong Digit, int Segment, ushort Offset, ushort Table) : IComparable<Entry>
    {
        public readonly ItemAddress At => new(Segment, Offset);

        public readonly int CompareTo(Entry other) => Digit.CompareTo(other.Digit);
    }

    /// <param name="maps">Copies that are no longer modified.</param>
    public SortedItems(StoredMap[] maps)
    {
        _tables =
        [
            .. from map in maps
            from keys in Enumerable.Range(0, ReservedKeys.StateTable + 1).Select(map.Database).OfType<KeyTable>()
            select (keys, map),
        ];
        _byKey = (a, b) => KeyOf(a).SequenceCompareTo(KeyOf(b));
        var capacity = _tables.Sum(table => table.Keys.Count);
        _index = (Entry*)NativeMemory.Alloc((nuint)capacity, (nuint)sizeof(Entry));
        try
        {
            Fill(new Span<Entry>(_index, capacity));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public int Count { get; private set; }

    /// <summary>An item, and the partition whose clock its deadline refers to.</summary>
    public (Item Item, StoredMap Map) this[int index]
    {
        get
        {
            var entries = new Span<Entry>(_index, Count)[index..];
            if (index % PrefetchedItems == 0)
            {
                foreach (var next in entries[..Math.Min(PrefetchedItems, entries.Length)])
                    _tables[next.Table].Keys.Touch(next.At);
            }

            var (keys, map) = _tables[entries[0].Table];
            return (keys.ItemAt(entries[0].At), map);
        }
    }

    public void Dispose()
    {
        NativeMemory.Free(_index);
        _index = null;
        Count = 0;
    }

    /// <remarks>If a map loses its pin during the sort, the order is wrong, but reading any of its items then throws.</remarks>
    private void Fill(Span<Entry> entries)
    {
        foreach (var (number, (keys, map)) in _tables.Index())
        {
            foreach (var at in keys.Addresses.Where(at => !keys.Borrow(at).IsExpiredAt(map.Time)))
                entries[Count++] = checked(new Entry(Digit: 0, at.Segment, (ushort)at.Offset, (ushort)number));
        }

        Sort(entries[..Count], offset: 0, level: 0);
    }

    /// <summary>Sorts by one digit of the keys at a time, because a comparison of two keys misses the CPU cache twice.</summary>
    /// <param name="offset">The keys are equal up to here.</param>
    private void Sort(Span<Entry> entries, int offset, int level)
    {
        if (entries.Length < MinRadixEntries || level == MaxRadixLevels)
        {
            entries.Sort(_byKey);
            return;
        }

        var common = KeyOf(entries[0])[offset..];
        for (var i = 1; i < entries.Length && !common.IsEmpty; i++)
            common = common[..common.CommonPrefixLength(KeyOf(entries[i])[offset..])];
        offset += common.Length;
        foreach (ref var entry in entries)
            entry.Digit = DigitOf(KeyOf(entry)[offset..]);
        entries.Sort();
        for (int start = 0, end; start < entries.Length; start = end)
        {
            for (end = start + 1; end < entries.Length && entries[end].Digit == entries[start].Digit; )
                end++;
            if ((byte)entries[start].Digit > DigitBytes)
                Sort(entries[start..end], offset + DigitBytes, level + 1);
        }
    }

    /// <summary>The first seven bytes, padded with zeros, and then the length, capped at eight. Digits compare like their keys.</summary>
    private static ulong DigitOf(ReadOnlySpan<byte> rest) =>
        (TreeNode.PrefixOf(rest) & ~0xFFUL) | (uint)Math.Min(rest.Length, DigitBytes + 1);

    private ReadOnlySpan<byte> KeyOf(Entry entry) => _tables[entry.Table].Keys.KeyAt(entry.At);
}
