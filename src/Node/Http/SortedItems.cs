using System.Runtime.InteropServices;

namespace Failover.Node.Http;

/// <summary>The unexpired items of several partitions, in key order.</summary>
/// <remarks>
/// The index takes 12 bytes for each item. It is in native memory, because a large managed array would cause a full garbage
/// collection.
/// </remarks>
internal sealed unsafe class SortedItems : IDisposable
{
    private readonly (KeyTable Keys, StoredMap Map)[] _tables;
    private Entry* _index;

    private readonly record struct Entry(int Table, ItemAddress At);

    /// <param name="maps">Copies that are no longer modified.</param>
    public SortedItems(StoredMap[] maps)
    {
        _tables =
        [
            .. from map in maps
            from keys in Enumerable.Range(0, ReservedKeys.StateTable + 1).Select(map.Database).OfType<KeyTable>()
            select (keys, map),
        ];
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
            var (table, at) = new Span<Entry>(_index, Count)[index];
            return (_tables[table].Keys.ItemAt(at), _tables[table].Map);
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
                entries[Count++] = new Entry(number, at);
        }

        entries[..Count].Sort((a, b) => KeyOf(a).SequenceCompareTo(KeyOf(b)));
    }

    private ReadOnlySpan<byte> KeyOf(Entry entry) => _tables[entry.Table].Keys.KeyAt(entry.At);
}
