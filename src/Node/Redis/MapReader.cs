using Failover.Core.Store;
using Failover.Node.Routing;

namespace Failover.Node.Redis;

/// <summary>Reads values and names of keys for a client. Names come page by page, so nothing takes long where the map is.</summary>
/// <remarks>If nobody can answer, each method throws <see cref="ErrorReplyException"/>.</remarks>
internal sealed class MapReader(INodeService node, HttpSettings limits)
{
    public async Task<int> Partitions(RedisClient client, bool isStale = false) =>
        await node.CountPartitions(isStale ? TimeSpan.Zero : limits.RequestTimeout, client.Left) switch
        {
            { Refusal: { } refusal } => throw new ErrorReplyException($"TRYAGAIN {refusal.Detail}"),
            var answer => answer.Value,
        };

    /// <param name="isStale">As this node has it, without waiting for a primary.</param>
    public async Task<StoredValue?> Read(string key, RedisClient client, bool isStale = false) =>
        await node.Read(key, isStale, limits.RequestTimeout, client.Left) switch
        {
            { Refusal: { } refusal } => throw new ErrorReplyException($"TRYAGAIN {refusal.Detail}"),
            var answer => answer.Value,
        };

    /// <returns>How many keys there are, and how many of them have a time to live.</returns>
    public async Task<(long Keys, long Mortals)> Count(int database, RedisClient client, bool isStale = false)
    {
        var (keys, mortals) = (0L, 0L);
        var partitions = await Partitions(client, isStale);
        for (var partition = 0; partition < partitions; partition++)
        {
            var counts = await Page(database, partition, 0, 0, client, isStale);
            (keys, mortals) = (keys + counts.Count, mortals + counts.Next);
        }

        return (keys, mortals);
    }

    public async Task<List<byte[]>> List(KeySearch search, RedisClient client)
    {
        var (pattern, found) = (Glob.Parse(search.Pattern.Span.ToArray()), new List<byte[]>());
        await foreach (var keys in Pages(search.Database, KeyList.LargestPage, client))
            found.AddRange(keys.Where(pattern.Matches));
        return found;
    }

    /// <summary>All keys of a database. Those of one page lie in one partition.</summary>
    public async IAsyncEnumerable<byte[][]> Pages(int database, int count, RedisClient client)
    {
        var partitions = await Partitions(client);
        for (var partition = 0; partition < partitions; partition++)
        {
            var from = 0u;
            do
            {
                var page = await Page(database, partition, from, count, client);
                yield return page.Keys;
                from = page.Next;
            } while (from != 0);
        }
    }

    public async Task<NamedKeyPage> Page(
        int database,
        int partition,
        uint from,
        int count,
        RedisClient client,
        bool isStale = false
    )
    {
        var partitions = await Partitions(client);
        var question = NamedKeyPage.Question(database, partition, partitions, from, count);
        if (NamedKeyPage.Of(await Read(question, client, isStale), database) is { } page)
            return page;
        var all = await node.ReadAll("primary", limits.RequestTimeout, client.Left);
        return all.Refusal is { } refusal
            ? throw new ErrorReplyException($"TRYAGAIN {refusal.Detail}")
            : NamedKeyPage.Of(all.Value!, database, partition, partitions);
    }
}
