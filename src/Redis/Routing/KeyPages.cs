namespace Failover.Redis.Routing;

/// <summary>Reads a whole database page by page, so that no step at a primary grows with the data.</summary>
internal static class KeyPages
{
    private const int PageKeys = 500;

    /// <summary>The keys of one page are in one partition.</summary>
    public static async IAsyncEnumerable<Bytes[]> Pages(this IFormation formation, int database)
    {
        for (var partition = 0; partition < await formation.CountPartitions(); partition++)
        {
            var cursor = 0u;
            do
            {
                var page = await formation.ListKeys(partition, new(database, cursor, PageKeys));
                yield return page.Keys;
                cursor = page.Next;
            } while (cursor != 0);
        }
    }

    public static async Task<List<Bytes>> Matching(this IFormation formation, int database, Glob pattern, long maxBytes)
    {
        var (found, bytes) = (new List<Bytes>(), 0L);
        await foreach (var page in formation.Pages(database))
        {
            foreach (var key in page.Where(key => pattern.Matches(key.Span)))
            {
                if ((bytes += key.Length + 32) > maxBytes)
                    throw new ErrorReplyException($"ERR the reply is larger than {maxBytes >> 20} MiB: use SCAN");
                found.Add(key);
            }
        }

        return found;
    }

    /// <param name="isStale">Counts this node's replicas, without waiting for a primary.</param>
    public static async Task<(long Keys, long Expiring)> Count(
        this IFormation formation,
        int database,
        bool isStale = false
    )
    {
        var (keys, expiring) = (0L, 0L);
        var partitions = isStale ? formation.Partitions : await formation.CountPartitions();
        for (var partition = 0; partition < partitions; partition++)
        {
            var page = await formation.ListKeys(partition, new(database, 0, 0), isStale);
            (keys, expiring) = (keys + page.Count, expiring + page.Expiring);
        }

        return (keys, expiring);
    }
}
