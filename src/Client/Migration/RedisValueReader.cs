using System.Globalization;
using System.Text.Json;
using Failover.Client.Api;
using Failover.Core.Store;
using StackExchange.Redis;

namespace Failover.Client.Migration;

/// <summary>Reads one Redis key in pages, and converts it to the JSON of a backup. See docs/operate/backup.md.</summary>
/// <param name="execute">Sends a command to the key's server and database.</param>
internal sealed class RedisValueReader(Func<string, object[], Task<RedisResult>> execute, RedisKey key)
{
    private const int PageElements = 256;

    /// <summary>Importing one part must not stall a node's event loop.</summary>
    private const int PartCharacters = 32 << 10;

    /// <summary>Costs one HPTTL per page of a hash, which only newer servers support.</summary>
    public bool ChecksFieldTtls { get; init; }

    /// <summary>Whether a field that has been read has a TTL of its own.</summary>
    public bool HasFieldTtls { get; private set; }

    /// <returns>The TTL in seconds; null if the key has none.</returns>
    public async Task<(string Type, double? Ttl)> DescribeAsync()
    {
        var (type, ttl) = (execute("TYPE", [key]), execute("PTTL", [key]));
        await Task.WhenAll(type, ttl);
        return (long)await ttl switch
        {
            -1 => ($"{await type}", null),
            <= 0 => ("none", null),
            var milliseconds => ($"{await type}", milliseconds / 1000.0),
        };
    }

    /// <returns>Nothing if the key has been deleted meanwhile; null for an unsupported type.</returns>
    public IAsyncEnumerable<JsonElement>? Parts(string type) =>
        type switch
        {
            "none" => AsyncEnumerable.Empty<JsonElement>(),
            "string" => Text(),
            "hash" => Join("{", Scan("HSCAN").Chunk(2).Select(pair => $"{Name(pair[0])}:{Json(pair[1])}"), "}"),
            "list" => Join("[", Elements().Select(Json), "]"),
            "set" => Join("[", Scan("SSCAN").Select(Json), "]"),
            "zset" => Join("[", Scan("ZSCAN").Chunk(2).Select(Scored), "]"),
            "stream" => Stream(),
            _ => null,
        };

    private static RedisResult[] Items(RedisResult array) => (RedisResult[]?)array ?? [];

    private static Dictionary<string, RedisResult> Fields(RedisResult map) => map.ToDictionary();

    private static string Json(RedisResult text) => $"{JsonBytes.ToJson((byte[]?)text)}";

    private static string Name(RedisResult text) => ValueText.Quote($"{new Bytes((byte[]?)text)}");

    private static string Scored(RedisResult[] pair) =>
        $$"""{"member":{{Json(pair[0])}},"score":{{($"{pair[1]}" is "inf" or "-inf" ? Json(pair[1]) : pair[1])}}}""";

    private static JsonElement Parse(string json) =>
        JsonSerializer.Deserialize(json, DocumentsContext.Default.JsonElement);

    private static async IAsyncEnumerable<JsonElement> Join(string start, IAsyncEnumerable<string> items, string end)
    {
        var (part, characters) = (new List<string>(), 0);
        await foreach (var item in items)
        {
            if (characters > 0 && characters + item.Length > PartCharacters)
                yield return Take();
            part.Add(item);
            characters += item.Length;
        }

        if (part.Count > 0)
            yield return Take();

        JsonElement Take()
        {
            var json = Parse($"{start}{string.Join(',', part)}{end}");
            (part, characters) = ([], 0);
            return json;
        }
    }

    private async IAsyncEnumerable<JsonElement> Text()
    {
        if (await execute("GET", [key]) is { IsNull: false } text)
            yield return Parse(Json(text));
    }

    private async IAsyncEnumerable<RedisResult> Scan(string command)
    {
        var cursor = "0";
        do
        {
            var page = await execute(command, [key, cursor, "COUNT", PageElements]);
            if (command == "HSCAN" && ChecksFieldTtls && !HasFieldTtls && page[1].Length > 0)
            {
                object[] names = [.. Items(page[1]).Chunk(2).Select(pair => (RedisValue)pair[0])];
                var ttls = await execute("HPTTL", [key, "FIELDS", names.Length, .. names]);
                HasFieldTtls = Items(ttls).Any(ttl => (long)ttl >= 0);
            }

            foreach (var item in Items(page[1]))
                yield return item;
            cursor = $"{page[0]}";
        } while (cursor != "0");
    }

    private async IAsyncEnumerable<RedisResult> Elements()
    {
        for (var (start, count) = (0L, PageElements); count == PageElements; start += count)
        {
            var page = Items(await execute("LRANGE", [key, start, start + PageElements - 1]));
            foreach (var element in page)
                yield return element;
            count = page.Length;
        }
    }

    /// <summary>Pages through items that start with a stream ID.</summary>
    private static async IAsyncEnumerable<RedisResult> ById(Func<string, Task<RedisResult>> from)
    {
        for (var (start, count) = ("-", PageElements); count == PageElements; )
        {
            var page = Items(await from(start));
            // A page starts with the last item of the previous one: Redis before 6.2 has no exclusive ranges.
            foreach (var item in page.Where(item => $"{item[0]}" != start))
                yield return item;
            (start, count) = ($"{page.LastOrDefault()?[0]}", page.Length);
        }
    }

    /// <summary>Redis before 7.0 lacks some counters, and before 7.2 the time of a consumer's last success.</summary>
    private async IAsyncEnumerable<JsonElement> Stream()
    {
        var info = Fields(await execute("XINFO", ["STREAM", key]));
        var (lastId, now) = ($"{info["last-generated-id"]}", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var deleted = $"{info.GetValueOrDefault("max-deleted-entry-id")}" is not "" and var id ? id : "0-0";
        var header =
            $$"""{"lastId":"{{lastId}}","maxDeletedId":"{{deleted}}","entriesAdded":{{info.GetValueOrDefault("entries-added") ?? info["length"]}}""";
        var entries = ById(start => execute("XRANGE", [key, start, lastId, "COUNT", PageElements]))
            .Select(entry =>
                $$"""{"id":"{{entry[0]}}","fields":[{{string.Join(',', Items(entry[1]).Select(Json))}}]}"""
            );
        var sections = Section("entries", entries).Prepend(Parse($"{header}}}"));
        foreach (var group in Items(await execute("XINFO", ["GROUPS", key])).Select(Fields))
        {
            var (name, json) = ((RedisValue)group["name"], Json(group["name"]));
            var read = group.GetValueOrDefault("entries-read") is { IsNull: false } known ? (long)known : -1;
            string[] groups =
            [
                $$"""{"name":{{json}},"lastDeliveredId":"{{group["last-delivered-id"]}}","entriesRead":{{read}}}""",
            ];
            var consumers = Items(await execute("XINFO", ["CONSUMERS", key, name]))
                .Select(Fields)
                .Select(c =>
                    $$"""{"group":{{json}},"name":{{Json(c["name"])}},"seenTime":{{Ago(c["idle"])}},"activeTime":{{Ago(c.GetValueOrDefault("inactive") ?? c["idle"])}}}"""
                );
            var pending = ById(start => execute("XPENDING", [key, name, start, "+", PageElements]))
                .Select(p =>
                    $$"""{"group":{{json}},"id":"{{p[0]}}","consumer":{{Json(p[1])}},"deliveryTime":{{Ago(p[2])}},"deliveries":{{p[3]}}}"""
                );
            sections = sections
                .Concat(Section("groups", groups.ToAsyncEnumerable()))
                .Concat(Section("consumers", consumers.ToAsyncEnumerable()))
                .Concat(Section("pending", pending));
        }

        await foreach (var part in sections)
            yield return part;

        IAsyncEnumerable<JsonElement> Section(string name, IAsyncEnumerable<string> items) =>
            Join($"{header},\"{name}\":[", items, "]}");

        string Ago(RedisResult idle) => ((long)idle < 0 ? -1 : now - (long)idle).ToString(CultureInfo.InvariantCulture);
    }
}
