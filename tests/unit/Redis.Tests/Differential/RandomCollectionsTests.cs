using System.Text.RegularExpressions;
using static Failover.Fixtures.RedisConversation;

namespace Failover.Redis.Tests.Differential;

/// <summary>Random requests on collections get the same replies and keyspace notifications from Redis and from a node.</summary>
[Trait("Tier", "Slow")]
public sealed class RandomCollectionsTests(RedisAndNode servers) : IClassFixture<RedisAndNode>, IDisposable
{
    private const int Requests = 700;

    /// <summary>Their replies have no order.</summary>
    private static readonly string[] Unordered =
    [
        "SMEMBERS",
        "SUNION",
        "SINTER",
        "SDIFF",
        "SPOP",
        "SRANDMEMBER",
        "SSCAN",
        "ZRANDMEMBER",
        "ZSCAN",
    ];

    private readonly List<IDisposable> _used = [];

    public static TheoryData<string, int> Seeds
    {
        get
        {
            var seeds = new TheoryData<string, int>();
            foreach (var type in CollectionRequests.ByType.Keys)
            foreach (var seed in RandomRequestsTests.Seeds)
                seeds.Add(type, seed.Data);
            return seeds;
        }
    }

    public void Dispose() => _used.ForEach(used => used.Dispose());

    /// <summary>Seeds alternate between RESP2 and RESP3, and between plain commands, scripts and transactions.</summary>
    [RealRedisTheory]
    [MemberData(nameof(Seeds))]
    public async Task Replies_are_those_of_Redis(string type, int seed)
    {
        var (redis, node) = await servers.Both(_used);
        foreach (var server in (RedisConversation[])[redis, node])
            server.Ask("HELLO", seed % 2 == 0 ? "3" : "2");
        var (requests, recent) = (new RandomRequests(seed, CollectionRequests.ByType[type]), new List<string>());
        for (var i = 0; i < Requests; i++)
        {
            var request = requests.Next();
            if (IsUnpredictable(request))
                continue;
            recent.Add(string.Join(' ', request.Select(word => word.Length > 100 ? "LONG" : word)));
            var (expected, actual) = (Ask(redis, request, seed / 2 % 4), Ask(node, request, seed / 2 % 4));
            Assert.True(expected == actual, Tell(string.Join(" ; ", recent.TakeLast(12)), expected, actual));
        }
    }

    [RealRedisTheory]
    [InlineData("list")]
    [InlineData("set")]
    [InlineData("zset")]
    [InlineData("stream")]
    [InlineData(null)]
    public async Task Notifications_are_those_of_Redis(string? type)
    {
        var (clients, listeners) = (await servers.Both(_used), await servers.Both(_used));
        foreach (var server in (RedisConversation[])[listeners.Redis, listeners.Node])
        {
            Assert.Equal("+OK", server.Ask("CONFIG", "SET", "notify-keyspace-events", "KEA"));
            server.Ask("PSUBSCRIBE", "__key*");
        }

        // Flushing deletes key by key here, and reports each.
        var forms = type is null
            ? RandomRequests.OnKeys.Except(["MULTI", "FLUSHDB"]).ToArray()
            : CollectionRequests.ByType[type];
        var (requests, heard) = (new RandomRequests(1, forms), 0);
        for (var i = 0; i < Requests; i++)
        {
            var request = requests.Next();
            if (IsUnpredictable(request) || request[0] is "SPOP" or "spop")
                continue;
            clients.Redis.Ask(request);
            clients.Node.Ask(request);
            var (expected, actual) = (
                RandomRequestsTests.Heard(listeners.Redis),
                RandomRequestsTests.Heard(listeners.Node)
            );
            Assert.True(
                expected.SequenceEqual(actual),
                Tell(string.Join(' ', request), string.Join(' ', expected), string.Join(' ', actual))
            );
            heard += actual.Count;
        }

        Assert.True(heard > 100, $"only {heard} notifications");
        foreach (var server in (RedisConversation[])[clients.Redis, clients.Node])
            server.Ask("CONFIG", "SET", "notify-keyspace-events", "");
    }

    /// <summary>A request that has lost its last word may pick at random, or wait forever.</summary>
    private static bool IsUnpredictable(string[] request) =>
        request[0].ToUpperInvariant() is var name
        && (
            (name is "SPOP" or "SRANDMEMBER" or "ZRANDMEMBER" && request.Length == 2)
            || (name is "SORT" or "SORT_RO" && request.Contains("nosort") && request[1] != "a" && request[1] != "b")
        );

    private static string Ask(RedisConversation server, string[] request, int way)
    {
        var reply = way switch
        {
            2
                when !request.Contains("BLOCK")
                    && !request.Any(word => word.Contains("922337", StringComparison.Ordinal)) => server.Ask([
                "EVAL",
                "return redis.pcall(unpack(ARGV))",
                "0",
                .. request,
            ]),
            3 => string.Join('|', server.Ask("MULTI"), server.Ask(request), server.Ask("EXEC")),
            _ => server.Ask(request),
        };

        // Redis does not always find the shortest digits of a score, and its ZSCAN spells scores in a second way.
        var scores = request[0] is "ZSCAN" or "zscan"
            ? @"-?\d[\d.]*(e[+-]\d+)?"
            : @"-?[\d.]{15,}(e[+-]\d+)?|-?[\d.]+e\+\d+";
        reply = Regex.Replace(reply, $@"(\$\d+\||,)(?<n>{scores})(?=\||$)", m =>
            $"{double.Parse(m.Groups["n"].Value) + 0.0}"
        );

        // Without what also differs between two Redis servers: orders, clocks and memory layouts.
        return request[0].ToUpperInvariant() switch
        {
            var name when Unordered.Contains(name) => string.Join('|', reply.Split('|').Order(StringComparer.Ordinal)),
            "MEMORY" => Regex.Replace(reply, @":\d+$", ":"),
            "XPENDING" => Regex.Replace(reply, @":\d+(?=\|:)", ":"),
            "XINFO" => Regex.Replace(reply, @"(?<=(idle|inactive|radix-tree-\w+)\|):\d+|:\d{13}", ":"),
            _ => reply,
        };
    }
}
