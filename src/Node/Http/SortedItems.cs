using System.Runtime.InteropServices;

namespace Failover.Node.Http;

/// <summary>The unexpired items of several partitions, in key order.</summary>
/// <remarks>The index is in native memory: a managed array of a million items would lengthen every garbage collection.</remarks>
internal sealed unsafe class SortedItems : IDisposable
{
    private readonly StoredMap[] _maps;

    /// <summary>A pointer to each record, followed by the records: a header and the key.</summary>
    private nint* _index;

    private readonly record struct Header(int KeyLength, int Map);

    public SortedItems(StoredMap[] maps)
    {
        _maps = maps;
        var bytes = 0L;
        foreach (var item in maps.SelectMany(map => map.LiveItems))
            (Count, bytes) = (Count + 1, bytes + sizeof(nint) + SizeOf(item));

        _index = (nint*)NativeMemory.Alloc((nuint)bytes);
        var record = (byte*)(_index + Count);
        for (var (map, next) = (0, 0); map < maps.Length; map++)
        {
            foreach (var item in maps[map].LiveItems)
            {
                *(Header*)record = new Header(item.Key.Length, map);
                item.Key.Span.CopyTo(KeyAt(_index[next++] = (nint)record));
                record += SizeOf(item);
            }
        }
        new Span<nint>(_index, Count).Sort(static (a, b) => KeyAt(a).SequenceCompareTo(KeyAt(b)));
    }

    public int Count { get; private set; }

    /// <summary>An item, and the partition whose clock its deadline refers to.</summary>
    public (Item Item, StoredMap Map) this[int index]
    {
        get
        {
            var record = new Span<nint>(_index, Count)[index];
            var map = _maps[((Header*)record)->Map];
            return (map.Database(KeyList.DatabaseOf(KeyAt(record)))!.Find(KeyAt(record)), map);
        }
    }

    public void Dispose()
    {
        NativeMemory.Free(_index);
        _index = null;
        Count = 0;
    }

    private static int SizeOf(in Item item) => sizeof(Header) + ((item.Key.Length + 3) & ~3);

    private static Span<byte> KeyAt(nint record) => new((Header*)record + 1, ((Header*)record)->KeyLength);
}
