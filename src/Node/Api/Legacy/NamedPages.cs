using System.Globalization;
using System.Text.Json;
using Failover.Node.Routing;

namespace Failover.Node.Api.Legacy;

/// <summary>Below protocol level 3, a page of keys is read like a key, under the name that <see cref="KeyList.Ask"/> gives it.</summary>
internal static class NamedPages
{
    public static async Task<ServiceAnswer<KeyPage>> Read(
        INodeService node,
        PartitionId partition,
        Command.ListKeys request,
        TimeSpan timeout
    )
    {
        var tag = 0;
        while (!IsInPartition($"{tag}"))
            tag++;
        var (value, refusal) = await node.Read(
            KeyList.Ask(request.Database, request.Cursor, request.Count, $"{tag}"),
            stale: false,
            timeout,
            default
        );
        if (refusal is not null)
            return refusal;
        if (value is { Version: KeyList.PageVersion } page)
        {
            using var json = JsonDocument.Parse(page.Json.Memory);
            Bytes[] words =
            [
                .. json.RootElement.EnumerateArray().Select(word => new Bytes(JsonBytes.FromJson(word.GetRawText()))),
            ];
            var (count, next) = (
                long.Parse(words[0].Span, CultureInfo.InvariantCulture),
                uint.Parse(words[1].Span, CultureInfo.InvariantCulture)
            );
            return request.Count == 0
                ? new KeyPage(count, next, 0, [])
                : new KeyPage(count, 0, next, Unqualified(words[2..]));
        }

        // A primary at level 0 has no pages.
        var all = await node.ReadAll("primary", timeout, default);
        var keys = Unqualified(
            all.Value?.Keys.Where(key => KeyList.DatabaseOf(key.Span) == request.Database && IsInPartition(key)) ?? []
        );
        return all.Refusal is { } failed ? failed : new KeyPage(keys.Length, 0, 0, keys);

        bool IsInPartition(Bytes key) => HashSlot.PartitionOf(key, node.KnownPartitions) == partition;

        Bytes[] Unqualified(IEnumerable<Bytes> names) =>
            [.. names.Select(name => new Bytes(name.Memory[KeyList.PrefixOf(request.Database).Length..]))];
    }
}
