using System.Collections;
using System.Runtime.CompilerServices;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store;

/// <summary>One partition's keys and values. The public members show values as JSON, and hide expired keys.</summary>
/// <remarks>
/// Only a <see cref="ReplicatedMap"/> has a map in pages, whose items are borrowed: see <see cref="Value"/>. A copy takes constant time,
/// and any thread may read it. It pins those pages until it is released or collected.
/// </remarks>
/// <param name="pages">Null to allocate ordinary arrays.</param>
internal sealed class StoredMap(PageSpace? pages = null) : IReadOnlyDictionary<Bytes, StoredValue>
{
    private PinHandle? _pin;
    private KeyTable?[] _databases = new KeyTable?[1];
    private long _scriptBytes;

    public static StoredMap Empty { get; } = new();

    /// <summary>Includes expired keys whose deletion has not committed yet.</summary>
    public int Count => (int)Sum(table => table.Count);

    /// <summary>Approximate memory use, in bytes.</summary>
    public long Size => _scriptBytes + Sum(table => table.Size);

    /// <summary>The number of expiring keys.</summary>
    public int ExpiringKeys => (int)Sum(table => table.Expiring);

    public IEnumerable<Bytes> Keys => LiveItems.Select(item => item.Key);

    public IEnumerable<StoredValue> Values => LiveItems.Select(item => item.ViewAt(Time));

    /// <summary>
    /// The replicated clock, in ticks. It is 0 until the first entry of effects, so the relative TTLs of older formats are valid
    /// deadlines without conversion.
    /// </summary>
    internal long Time { get; set; }

    /// <summary>Unix time in ticks, minus <see cref="Time"/>.</summary>
    internal long WallOffset { get; set; }

    internal StoreSettings Settings { get; set; } = StoreSettings.Default;

    /// <summary>Null in a copy.</summary>
    internal PageSpace? Pages { get; private set; } = pages;

    /// <summary>See <see cref="ReplicatedMap.HandOver"/>.</summary>
    internal StrongBox<ReplicatedMap?>? Successor { get; set; }

    /// <summary>Null until a missing key is watched. It is not replicated, and copies share it.</summary>
    internal MissingKeyWatches? Watches { get; set; }

    /// <summary>Loaded scripts, by digest.</summary>
    internal ImmutableDictionary<Bytes, Bytes> Scripts { get; private set; } = ImmutableDictionary<Bytes, Bytes>.Empty;

    /// <summary>The bytes of overwritten and deleted items that are still held. <see cref="Size"/> excludes them.</summary>
    internal long Garbage => Sum(table => table.Garbage);

    /// <summary>Includes expired keys.</summary>
    internal IEnumerable<Item> Items => Tables.SelectMany(table => table.Items);

    internal IEnumerable<KeyTable> Tables => Enumerable.Range(0, _databases.Length).Select(Database).OfType<KeyTable>();

    /// <summary>The items that clients can read.</summary>
    internal IEnumerable<Item> LiveItems =>
        Enumerable
            .Range(0, ReservedKeys.StagingTable)
            .SelectMany(number => Database(number)?.Items ?? [])
            .Where(item => !item.IsExpiredAt(Time));

    /// <inheritdoc cref="KeyTable.EarliestDeadline"/>
    internal long EarliestDeadline
    {
        get
        {
            var earliest = long.MaxValue;
            foreach (var table in _databases)
                earliest = Math.Min(earliest, table?.EarliestDeadline ?? long.MaxValue);
            return earliest;
        }
    }

    public StoredValue this[Bytes key] => Find(key) ?? throw new KeyNotFoundException($"There is no key {key}.");

    public bool ContainsKey(Bytes key) => Find(key) is not null;

    public bool TryGetValue(Bytes key, out StoredValue value)
    {
        var found = Find(key);
        value = found ?? default;
        return found is not null;
    }

    public StoredValue? Find(Bytes key) => Find(key, Time);

    /// <summary>A copy that also has these entries.</summary>
    public StoredMap With(params IEnumerable<KeyValuePair<Bytes, StoredValue>> entries)
    {
        var copy = Copy();
        foreach (var (key, value) in entries)
            copy.Set(key, value);
        return copy;
    }

    public IEnumerator<KeyValuePair<Bytes, StoredValue>> GetEnumerator() =>
        LiveItems.Select(item => KeyValuePair.Create(item.Key, item.ViewAt(Time))).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <returns>0 unless the TTL is positive.</returns>
    internal static long DeadlineAfter(long now, TimeSpan ttl) =>
        ttl <= TimeSpan.Zero ? 0 : now + Math.Min(now == 0 ? ttl.Ticks : RoundUp(ttl.Ticks), long.MaxValue - now);

    /// <summary>Rounds up to the clock's resolution. A fraction of a millisecond would otherwise be truncated.</summary>
    private static long RoundUp(long ticks) =>
        Math.Max(ticks, (((ticks - 1) / TimeSpan.TicksPerMillisecond) + 1) * TimeSpan.TicksPerMillisecond);

    /// <param name="lends">Items are borrowed from the copy, which is faster. The caller must keep it until it has finished with them.</param>
    /// <param name="isRevocable">See <see cref="PinChain.AddPin"/>.</param>
    internal StoredMap Copy(bool lends = false, bool isRevocable = false)
    {
        var copy = (StoredMap)MemberwiseClone();
        (copy.Pages, copy.Successor) = (null, null);
        copy._pin = Pages is null ? _pin?.Share() : new PinHandle(Pages.AddPin(isRevocable));
        copy._databases = Array.ConvertAll(_databases, table => table?.Copy(lends ? null : copy._pin));
        return copy;
    }

    /// <summary>Ends the pin of a copy, so that pages are freed without waiting for the garbage collector. Later reads throw.</summary>
    internal void Unpin() => _pin?.Dispose();

    /// <summary>Like <see cref="Unpin"/>, but also for all copies that share the pin.</summary>
    internal void Revoke() => _pin?.Revoke();

    internal bool IsRevoked => _pin?.IsRevoked == true;

    /// <summary>Call it after reading borrowed items from a copy.</summary>
    internal void ThrowIfUnpinned() => _pin?.ThrowIfDisposed();

    /// <summary>Retires the pages of tables that this map no longer has.</summary>
    internal void Release(List<KeyTable> removed)
    {
        if (removed.Count > 0)
            Pages?.Pool.Defer(() => removed.ForEach(table => table.Release()));
    }

    /// <summary>Empties the map, and retires its pages.</summary>
    internal void Clear()
    {
        List<KeyTable> removed = [.. Tables];
        _databases = new KeyTable?[1];
        Release(removed);
    }

    /// <summary>A revocable copy for reading, whose clock has advanced.</summary>
    internal StoredMap At(long time)
    {
        var copy = Copy(isRevocable: true);
        copy.Time = time;
        return copy;
    }

    /// <summary>A view in which these databases are empty. It is valid until this map changes.</summary>
    internal StoredMap Without(DatabaseSet databases)
    {
        var view = (StoredMap)MemberwiseClone();
        view._databases = [.. _databases];
        view.Flush(databases);
        return view;
    }

    /// <returns>The removed tables, for <see cref="Release"/>.</returns>
    internal List<KeyTable> Flush(DatabaseSet databases)
    {
        var removed = new List<KeyTable>();
        foreach (var number in databases.Numbers)
        {
            if (Database(number) is not { } table)
                continue;
            removed.Add(table);
            _databases[number] = null;
        }

        return removed;
    }

    /// <param name="number">See <see cref="ReservedKeys.TableOf"/>.</param>
    internal KeyTable? Database(int number)
    {
        ThrowIfUnpinned();
        return (uint)number < _databases.Length ? _databases[number] : null;
    }

    internal StoredValue? Find(Bytes key, long time) =>
        ItemOf(key) is { Exists: true } item && !item.IsExpiredAt(time) ? item.ViewAt(time) : null;

    /// <summary>Also finds an expired key.</summary>
    internal Item ItemOf(Bytes key) =>
        Database(ReservedKeys.TableOf(key.Span)) is { } table ? table.Find(key.Span) : default;

    internal void Set(Bytes key, StoredValue value) =>
        Set(new Item(key, JsonValues.Parse(value.Json), value.Version, DeadlineAfter(Time, value.Ttl)));

    /// <inheritdoc cref="KeyTable.Set"/>
    internal Item Set(in Item item) => TableFor(item.Key).Set(item);

    /// <inheritdoc cref="KeyTable.Store"/>
    internal void Store(in Item item) => TableFor(item.Key).Store(item);

    private KeyTable TableFor(Bytes key)
    {
        var database = ReservedKeys.TableOf(key.Span);
        if (database >= _databases.Length)
            Array.Resize(ref _databases, database + 1);
        return _databases[database] ??= new KeyTable(Pages);
    }

    /// <inheritdoc cref="KeyTable.SetDeadline"/>
    internal Item SetDeadline(Bytes key, long deadline, long version) =>
        Database(ReservedKeys.TableOf(key.Span)) is { } table
            ? table.SetDeadline(key.Span, deadline, version)
            : default;

    /// <inheritdoc cref="KeyTable.Remove"/>
    internal bool Remove(Bytes key) => Database(ReservedKeys.TableOf(key.Span))?.Remove(key.Span) == true;

    /// <summary>The databases share the slack.</summary>
    internal void Tolerate(GarbageTolerance tolerance)
    {
        var tables = Sum(_ => 1);
        foreach (var table in _databases)
            table?.Tolerate(tolerance with { Slack = tolerance.Slack / tables });
    }

    /// <summary>Runs as many compaction steps as this number of writes to each database would.</summary>
    internal void Compact(int steps)
    {
        foreach (var table in _databases)
        {
            for (var i = 0; i < steps; i++)
                table?.Compact();
        }
    }

    internal void AddScript(Bytes digest, Bytes source)
    {
        Scripts = Scripts.SetItem(new Bytes(digest.Span.ToArray()), new Bytes(source.Span.ToArray()));
        _scriptBytes += source.Length + 200;
    }

    internal void ClearScripts() => (Scripts, _scriptBytes) = (Scripts.Clear(), 0);

    /// <param name="budget">Bounds the keys and the index nodes visited.</param>
    internal List<Bytes> FindExpired(long now, int budget)
    {
        var keys = new List<Bytes>();
        foreach (var table in _databases)
            table?.FindExpired(now, keys, ref budget);
        return keys;
    }

    private long Sum(Func<KeyTable, long> measure)
    {
        var sum = 0L;
        foreach (var table in _databases)
            sum += table is null ? 0 : measure(table);
        return sum;
    }
}
