using System.Globalization;
using Failover.Core.Store;

namespace Failover.Node.Http;

/// <summary>Lists keys page by page: <c>GET /kv-store/v1/kv?prefix=…</c>. The time per page does not depend on the map's size.</summary>
internal static class KeyListingEndpoint
{
    private const int DefaultLimit = 1000;

    /// <summary>Bounds the scan if few keys match the prefix. The response then has the keys found so far.</summary>
    private const int MaxPages = 64;

    public static void MapKeyList(this IEndpointRouteBuilder api) =>
        api.MapGet(KeyPath.Prefix.TrimEnd('/'), Get).CountAs("get");

    /// <param name="limit">The approximate page size.</param>
    /// <param name="after">The <c>next</c> of the page before.</param>
    private static async Task<KeysDocument> Get(
        HttpContext context,
        string? prefix,
        uint? limit,
        ulong? after,
        NodeSettings settings,
        INodeService node
    )
    {
        var timeout = RequestHeaders.PrimaryTimeout(context.Request, settings, node);
        var start = KeyPath.InQuery(context.Request, nameof(prefix)).GetValueOrDefault();
        var wanted = (int)Math.Clamp(limit ?? DefaultLimit, 1, Databases.MaxPage);
        var (keys, next) = await ReadPage(node, start, wanted, after ?? 0, timeout, context.RequestAborted);
        return new KeysDocument(keys, next?.ToString(CultureInfo.InvariantCulture));
    }

    /// <param name="after">0, or the cursor that the page before has returned.</param>
    /// <returns>The cursor is null on the last page.</returns>
    public static async Task<(List<string> Keys, ulong? Next)> ReadPage(
        INodeService node,
        Bytes prefix,
        int wanted,
        ulong after,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var partitions = (await node.CountPartitions(timeout, cancellation)).OrProblem();
        var (partition, from) = ((int)(after >> 32), (uint)after);
        var keys = new List<string>();
        for (var pages = 0; (uint)partition < partitions && keys.Count <= wanted / 2 && pages < MaxPages; pages++)
        {
            // The fewer keys match, the more each round trip reads.
            var count = (int)Math.Min(Databases.MaxPage, (long)(wanted - keys.Count) << Math.Min(2 * pages, 16));
            var page = (
                await node.ListKeys(new PartitionId(partition), new(0, from, count), timeout).WaitAsync(cancellation)
            ).OrProblem();
            var next = Collect(page, prefix, keys, pages == 0 ? int.MaxValue : wanted);
            (partition, from) = next > 0 ? (partition, next) : (partition + 1, 0);
        }

        return (keys, (uint)partition < partitions ? ((ulong)partition << 32) + from : null);
    }

    /// <summary>A page is in the order of its keys' hashes, which are the cursors. Keys with equal hashes stay together.</summary>
    /// <returns>The cursor of the first key that it has left out, or that of the next page.</returns>
    private static uint Collect(KeyPage page, Bytes prefix, List<string> keys, int wanted)
    {
        var previous = default(uint?);
        foreach (var key in page.Keys.Where(key => key.Span.StartsWith(prefix.Span)))
        {
            var hash = Bytes.HashOf(key.Span);
            if (keys.Count >= wanted && hash > previous)
                return hash;
            keys.Add(key.ToString());
            previous = hash;
        }

        return page.Next;
    }
}
