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
            var entries = new Span<Entry>(_index, Count);
            Prefetch(entries, index);
            var (keys, map) = _tables[entries[index].Table];
            return (keys.ItemAt(entries[index].At), map);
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
            foreach (var at in keys.Addresses)
            {
                if (keys.Borrow(at) is var item && item.IsExpiredAt(map.Time))
                    continue;
                var digit = DigitOf(item.Key.Span);
                entries[Count++] = checked(new Entry(digit, at.Segment, (ushort)at.Offset, (ushort)number));
            }
        }

        SortByDigits(entries[..Count], offset: 0, level: 0);
    }

    /// <summary>Sorts by one digit of the keys at a time, because a comparison of two keys misses the CPU cache twice.</summary>
    /// <param name="offset">The keys are equal up to here, and the entries have the digits that follow.</param>
    private void SortByDigits(Span<Entry> entries, int offset, int level)
    {
        entries.Sort();
        for (int start = 0, end; start < entries.Length; start = end)
        {
            for (end = start + 1; end < entries.Length && entries[end].Digit == entries[start].Digit; )
                end++;
            if ((byte)entries[start].Digit > DigitBytes)
                SortTies(entries[start..end], offset + DigitBytes, level + 1);
        }
    }

    /// <param name="offset">The keys are equal up to here.</param>
    private void SortTies(Span<Entry> entries, int offset, int level)
    {
        if (entries.Length < MinRadixEntries || level == MaxRadixLevels)
        {
            entries.Sort(_byKey);
            return;
        }

        if (LoadDigits(entries, offset) is > DigitBytes / 2 and var common)
            LoadDigits(entries, offset += common);
        SortByDigits(entries, offset, level);
    }

    /// <returns>The number of bytes from the offset on in which all keys are equal.</returns>
    private int LoadDigits(Span<Entry> entries, int offset)
    {
        var common = KeyOf(entries[0])[offset..];
        for (var index = 0; index < entries.Length; index++)
        {
            Prefetch(entries, index);
            ref var entry = ref entries[index];
            var rest = KeyOf(entry)[offset..];
            entry.Digit = DigitOf(rest);
            common = common[..common.CommonPrefixLength(rest)];
        }

        return common.Length;
    }

    private void Prefetch(ReadOnlySpan<Entry> entries, int index)
    {
        if (index % PrefetchedItems != 0)
            return;
        foreach (var next in entries.Slice(index, Math.Min(PrefetchedItems, entries.Length - index)))
            _tables[next.Table].Keys.Touch(next.At);
    }

    /// <summary>The first seven bytes, padded with zeros, and then the length, capped at eight. Digits compare like their keys.</summary>
    private static ulong DigitOf(ReadOnlySpan<byte> rest) =>
        (TreeNode.PrefixOf(rest) & ~0xFFUL) | (uint)Math.Min(rest.Length, DigitBytes + 1);

    private ReadOnlySpan<byte> KeyOf(Entry entry) => _tables[entry.Table].Keys.KeyAt(entry.At);
}
