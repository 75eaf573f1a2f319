namespace Failover.Core.Store;

/// <summary>Keeps the entries of <c>MapCache</c> from taking the memory that other data needs. See docs/operate/sizing.md#cache-entries.</summary>
/// <remarks>
/// The victims are the oldest of a sample, as in Redis. Reading an entry with a sliding expiration rewrites it, so active sessions go
/// last. Evictions are effects of the write that causes them: only the primary decides.
/// </remarks>
internal static class CacheEviction
{
    public const string Declined = "the remaining memory is reserved for data other than cache entries";

    private const int MinCandidates = 16;

    /// <summary>The sample holds this many times the bytes to free, so that only its oldest part is evicted.</summary>
    private const int Oversampling = 8;
    private const int PageKeys = 64;

    /// <summary>Bound the search among other keys. Between them, it grows with the size of the write.</summary>
    private const int MinScannedKeys = 256;
    private const int MaxScannedKeys = 16_384;

    private static ReadOnlySpan<byte> Marker => """{"$evictable":true,"""u8;

    /// <summary>Evicts entries if memory is scarce. Call it after a command has been executed, and before its entry ends.</summary>
    /// <returns>False if the command stores a cache entry for which there is no room. It must be rolled back.</returns>
    public static bool MakeRoom(Command command, Keyspace keys)
    {
        var (growth, before) = (keys.MemoryDelta.Total, keys.Remaining);
        if (growth <= 0 || before.IsAmpleAfter(growth))
            return true;
        var isEntry = command is Command.Put put && IsEntry(put.Key, put.Value);

        // Freeing more than the write adds lets the cache shrink while other data grows.
        if (isEntry || before.After(growth).IsFull)
            Evict(keys, 2 * growth);
        growth = keys.MemoryDelta.Total;
        return !isEntry || growth <= 0 || before.Limit - before.Used - growth > before.Limit / 8;
    }

    /// <summary>The prefix of a cache's keys is the application's choice, and other keys may share it. So entries mark themselves.</summary>
    private static bool IsEntry(Bytes key, Bytes json) =>
        json.Span.StartsWith(Marker) || key.Span.IndexOf("\u001epart:"u8) >= 0;

    private static void Evict(Keyspace keys, long bytes)
    {
        var target = keys.MemoryDelta.Total - bytes;
        foreach (var entry in Sample(keys, bytes).OrderBy(entry => entry.Version))
        {
            if (keys.MemoryDelta.Total <= target)
                return;
            keys.Delete(entry.Key);
        }
    }

    private static List<Item> Sample(Keyspace keys, long bytes)
    {
        List<Item> sample = [];
        if (keys.Committed.Database(0) is not { } table)
            return sample;
        List<Item> page = [];
        var left = Math.Min(table.Count, Math.Min(MinScannedKeys + (bytes / 16), MaxScannedKeys));
        var (cursor, sampledBytes) = (unchecked((uint)keys.Version * 2_654_435_769), 0L);
        while (left > 0 && (sample.Count < MinCandidates || sampledBytes < Oversampling * bytes))
        {
            page.Clear();
            cursor = table.Scan(cursor, PageKeys, page);
            foreach (var item in page)
            {
                // The batch may have replaced a key, with something other than a cache entry.
                if (left-- > 0 && IsEntry(item) && !keys.Changed.ContainsKey(item.Key))
                {
                    sample.Add(item);
                    sampledBytes += item.Size;
                }
            }
        }

        return sample;
    }

    private static bool IsEntry(in Item item) =>
        item.Value.Collection is null
        && IsEntry(
            item.Key,
            item.Value.Type == DataType.Json
                ? item.Value.Slice(0, (int)Math.Min(item.Value.Size, Marker.Length))
                : default
        );
}
