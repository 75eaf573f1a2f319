using System.Collections;
using System.Runtime.CompilerServices;

namespace Failover.Core.Store;

/// <summary>Keys and their values, each of Redis' databases for itself.</summary>
/// <remarks>
/// A copy costs nothing, and never changes when its origin does. Any thread may read it. Only a
/// <see cref="ReplicatedMap"/> changes its own.
/// </remarks>
public sealed class StoredMap : IReadOnlyDictionary<Bytes, StoredValue>
{
    /// <summary>The memory that a small key and its value take beside their bytes: an array's head, and a place in the tree.</summary>
    private const int Beside = 56;

    /// <summary>The memory that <see cref="Expirations"/> takes for a key.</summary>
    private const int BesideMortal = 150;

    private readonly HashTree?[] _databases = new HashTree?[KeyList.Databases];
    private InlineArray16<int> _mortals;

    public static StoredMap Empty { get; } = new();

    public int Count { get; private set; }

    /// <summary>How much memory it takes, roughly.</summary>
    public long Size { get; private set; }

    /// <summary>How many keys have a time to live.</summary>
    public int Mortals { get; private set; }

    public IEnumerable<Bytes> Keys => this.Select(entry => entry.Key);

    public IEnumerable<StoredValue> Values => this.Select(entry => entry.Value);

    public StoredValue this[Bytes key] => Find(key) ?? throw new KeyNotFoundException($"There is no key {key}.");

    public bool ContainsKey(Bytes key) => Find(key) is not null;

    public bool TryGetValue(Bytes key, out StoredValue value)
    {
        var found = Find(key);
        value = found ?? default;
        return found is not null;
    }

    public StoredValue? Find(Bytes key) =>
        _databases[KeyList.DatabaseOf(key.Span)]?.Find(key.Span) is { } item ? Item.Read(item).Value : null;

    /// <summary>A map that has these as well.</summary>
    public StoredMap With(params IEnumerable<KeyValuePair<Bytes, StoredValue>> entries)
    {
        var copy = Copy();
        foreach (var (key, value) in entries)
            copy.Set(key, value);
        return copy;
    }

    public IEnumerator<KeyValuePair<Bytes, StoredValue>> GetEnumerator()
    {
        foreach (var database in _databases)
        {
            foreach (var item in database?.All() ?? [])
                yield return Item.Read(item);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal StoredMap Copy()
    {
        var copy = new StoredMap
        {
            Count = Count,
            Size = Size,
            Mortals = Mortals,
            _mortals = _mortals,
        };
        for (var i = 0; i < _databases.Length; i++)
            copy._databases[i] = _databases[i]?.Copy();
        return copy;
    }

    internal HashTree? Database(int number) => _databases[number];

    internal int MortalsIn(int database) => _mortals[database];

    internal void Set(Bytes key, StoredValue value)
    {
        var item = Item.Of(key, value);
        var before = (_databases[KeyList.DatabaseOf(key.Span)] ??= new HashTree()).Set(item);
        Note(item, 1);
        Note(before, -1);
    }

    internal void Remove(Bytes key) => Note(_databases[KeyList.DatabaseOf(key.Span)]?.Remove(key.Span), -1);

    private void Note(byte[]? item, int sign)
    {
        if (item is null)
            return;
        Count += sign;
        Size += sign * (item.Length + Beside);
        if (Item.Read(item).Value.Ttl <= TimeSpan.Zero)
            return;
        Mortals += sign;
        _mortals[KeyList.DatabaseOf(Item.KeyOf(item))] += sign;
        Size += sign * BesideMortal;
    }
}
