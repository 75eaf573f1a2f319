namespace Failover.Redis.Routing;

/// <summary>Reads a whole database page by page, so that no step at a primary grows with the data.</summary>
internal static class KeyPages
{
    private const int PageKeys = 500;
    private const int CountedAtOnce = 32;

    public static async Task<int[]> AllPartitions(this IFormation formation) =>
        [.. Enumerable.Range(0, await formation.CountPartitions())];

    /// <summary>The partitions that a command without keys covers. Cluster clients send it to every master, and merge the replies.</summary>
    public static async Task<int[]> OwnPartitions(this IFormation formation) =>
        formation.IsCluster ? (await formation.AwaitSlots()).OwnPartitions : await formation.AllPartitions();

    public static async Task<SlotMap> AwaitSlots(this IFormation formation)
    {
        await formation.CountPartitions();
        return formation.Slots ?? throw new ErrorReplyException("CLUSTERDOWN this node has not joined a formation yet");
    }

    /// <summary>A page with the names that Redis clients use. A primary below protocol level 5 also lists reserved keys.</summary>
    public static async Task<KeyPage> Page(this IFormation formation, int partition, Command.ListKeys request)
    {
        var page = await formation.ListKeys(partition, request);
        return request.Database > 0
            ? page
            : page with
            {
                Keys = [.. page.Keys.Where(key => !ReservedKeys.Contains(key.Span)).Select(Databases.PlainName)],
            };
    }

    /// <summary>The keys of one page are in one partition.</summary>
    public static async IAsyncEnumerable<Bytes[]> Pages(this IFormation formation, int[] partitions, int database)
    {
        foreach (var partition in partitions)
        {
            var cursor = 0u;
            do
            {
                var page = await formation.Page(partition, new(database, cursor, PageKeys));
                yield return page.Keys;
                cursor = page.Next;
            } while (cursor != 0);
        }
    }

    public static async Task<List<Bytes>> Matching(
        this IFormation formation,
        int[] partitions,
        int database,
        Glob pattern,
        long maxBytes
    )
    {
        var (found, bytes) = (new List<Bytes>(), 0L);
        await foreach (var page in formation.Pages(partitions, database))
        {
            foreach (var key in page.Where(key => pattern.Matches(key.Span)))
            {
                if ((bytes += key.Length + 32) > maxBytes)
                    throw Errors.TooManyKeys(maxBytes);
                found.Add(key);
            }
        }

        return found;
    }

    public static async Task<long> Count(this IFormation formation, int[] partitions, int database)
    {
        var keys = 0L;
        foreach (var some in partitions.Chunk(CountedAtOnce))
        {
            var pages = await Task.WhenAll(
                some.Select(partition => formation.ListKeys(partition, new(database, 0, 0)))
            );
            keys += pages.Sum(page => page.Count);
        }

        return keys;
    }
}
