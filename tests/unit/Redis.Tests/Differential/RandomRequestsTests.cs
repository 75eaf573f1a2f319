using System.Globalization;
using System.Text.RegularExpressions;
using Failover.Redis.Execution;
using static Failover.Fixtures.RedisConversation;

namespace Failover.Redis.Tests.Differential;

/// <summary>Random requests go to Redis itself and to a node, and get the same answers. <see cref="SameAsRedisTests"/> lists the exceptions.</summary>
public sealed class RandomRequestsTests(RedisAndNode servers) : IClassFixture<RedisAndNode>, IDisposable
{
    private const int Requests = 1000;

    private readonly List<IDisposable> _used = [];

    /// <summary>The first ones. <c>REDIS_SEEDS=200</c> tries so many.</summary>
    public static TheoryData<int> Seeds =>
        [
            .. Enumerable.Range(
                1,
                int.Parse(Environment.GetEnvironmentVariable("REDIS_SEEDS") ?? "8", CultureInfo.InvariantCulture)
            ),
        ];

    public void Dispose()
    {
        foreach (var used in _used)
            used.Dispose();
    }

    [RealRedisTheory]
    [MemberData(nameof(Seeds))]
    public async Task Answers_about_keys_are_those_of_Redis(int seed)
    {
        var (redis, node) = await servers.Both(_used);
        // Half of them in the newer version of the protocol.
        foreach (var server in (RedisConversation[])[redis, node])
            server.Ask("HELLO", seed % 2 == 0 ? "3" : "2");
        var requests = new RandomRequests(seed, RandomRequests.OnKeys);
        var (inTransaction, watches) = (false, false);
        var differences = new List<string>();
        var transaction = new List<string>();
        for (var i = 0; i < Requests; i++)
        {
            var request = requests.Next();
            var name = request[0].ToUpperInvariant();
            // See the exceptions. And the order of keys within the answer to EXEC is any.
            if (inTransaction && name is "DBSIZE" or "KEYS")
                continue;
            if (!inTransaction && !watches)
                transaction.Clear();
            transaction.Add(string.Join(' ', request));
            var (expected, actual) = (redis.Ask(request), node.Ask(request));
            if (name == "KEYS")
                (expected, actual) = (Sorted(expected), Sorted(actual));
            // Without a transaction, these two end nothing.
            var ends = inTransaction && name is "EXEC" or "DISCARD";
            watches = !ends && (watches || name == "WATCH");
            inTransaction = !ends && (inTransaction || (name == "MULTI" && expected == "+OK"));
            if (AreSame(expected, actual))
                continue;
            differences.Add(Tell($"request {i}: {string.Join('|', transaction)}", expected, actual));
            // Both start anew, so that one difference does not cause others.
            foreach (var server in (RedisConversation[])[redis, node])
            {
                server.Ask("DISCARD");
                server.Ask("FLUSHALL");
                server.Ask("SELECT", "0");
            }

            (inTransaction, watches) = (false, false);
        }

        Assert.True(differences.Count == 0, $"seed {seed}\n{string.Join('\n', differences)}");
    }

    [RealRedisTheory]
    [MemberData(nameof(Seeds))]
    public async Task Scripts_get_the_answers_that_they_get_from_Redis(int seed)
    {
        var (redis, node) = await servers.Both(_used);
        var requests = new RandomRequests(seed, RandomRequests.OnKeys);
        for (var i = 0; i < Requests / 4; i++)
        {
            var request = requests.Next();
            var name = request[0].ToUpperInvariant();
            // See the exceptions. And a number of Lua holds no 64 bits: what Redis makes of the largest depends on the processor.
            if (name == "DBSIZE" || request.Any(word => word.Contains("922337", StringComparison.Ordinal)))
                continue;
            string[] script = ["EVAL", "return redis.pcall(unpack(ARGV))", "0", .. request];
            var (expected, actual) = (Comparable(name, redis.Ask(script)), Comparable(name, node.Ask(script)));
            Assert.True(AreSame(expected, actual), Tell(string.Join(' ', request), expected, actual));
        }
    }

    [RealRedisTheory]
    [MemberData(nameof(Seeds))]
    public async Task Answers_about_the_server_are_those_of_Redis(int seed)
    {
        var (redis, node) = await servers.Both(_used);
        Assert.Equal(redis.Ask("SCRIPT", "FLUSH"), node.Ask("SCRIPT", "FLUSH"));
        var requests = new RandomRequests(seed, RandomRequests.OnServer);
        for (var i = 0; i < Requests / 2; i++)
        {
            var request = requests.Next();
            // Alone, these describe the whole server.
            if (request is ["COMMAND" or "command" or "INFO" or "info"])
                continue;
            var (expected, actual) = (Ask(redis, request), Ask(node, request));
            Assert.True(expected == actual, Tell(string.Join(' ', request), expected, actual));
            if (request[0] is not ("QUIT" or "quit"))
                continue;
            Assert.Throws<EndOfStreamException>(node.Read);
            (redis, node) = await servers.Both(_used);
        }
    }

    [RealRedisTheory]
    [MemberData(nameof(Seeds))]
    public async Task Subscribers_are_told_as_by_Redis(int seed)
    {
        var (listeners, publishers) = (await servers.Both(_used), await servers.Both(_used));
        foreach (var server in (RedisConversation[])[listeners.Redis, listeners.Node])
            server.Ask("HELLO", seed % 2 == 0 ? "3" : "2");
        var wishes = new RandomRequests(seed, RandomRequests.OfListener);
        var news = new RandomRequests(seed + 1_000_000, RandomRequests.OfPublisher);
        for (var i = 0; i < Requests / 8; i++)
        {
            var (desired, request) = (wishes.Next(), news.Next());
            Assert.Equal(
                [listeners.Redis.Ask(desired), .. Heard(listeners.Redis)],
                (string[])[listeners.Node.Ask(desired), .. Heard(listeners.Node)]
            );
            Assert.Equal(Ask(publishers.Redis, request), Ask(publishers.Node, request));
            Assert.Equal(
                Heard(listeners.Redis).Order(StringComparer.Ordinal),
                Heard(listeners.Node).Order(StringComparer.Ordinal)
            );
        }

        // The next test must find no listener.
        Assert.Equal(listeners.Redis.Ask("RESET"), listeners.Node.Ask("RESET"));
    }

    /// <summary>A Redis is no Sentinel. Clients made for one try that command: see <c>tests/system/RedisClients</c>.</summary>
    [Fact]
    public void Every_command_that_is_offered_is_compared()
    {
        string[] forms =
        [
            .. RandomRequests.OnKeys,
            .. RandomRequests.OnServer,
            .. RandomRequests.OfListener,
            .. RandomRequests.OfPublisher,
            .. CollectionRequests.ByType.Values.SelectMany(some => some),
        ];

        Assert.Equal(["SENTINEL"], CommandTable.Names.Except(forms.Select(form => form.Split(' ')[0])));
    }

    /// <summary>All that has come for a listener. A message may come behind the answer to the first <c>PING</c>.</summary>
    internal static List<string> Heard(RedisConversation listener)
    {
        var heard = new List<string>();
        foreach (var mark in (string[])["first mark", "second mark"])
        {
            for (
                var next = listener.Ask("PING", mark);
                !next.EndsWith(mark, StringComparison.Ordinal);
                next = listener.Read()
            )
                heard.Add(next);
        }

        return heard;
    }

    /// <summary>Goes through all pages of a <c>SCAN</c>, and looks whether a random key is there.</summary>
    private static string Ask(RedisConversation server, string[] request)
    {
        var (name, answer) = (request[0].ToUpperInvariant(), server.Ask(request));
        if (name == "RANDOMKEY" && answer.Split('|') is [_, var key])
            return server.Ask("EXISTS", key);
        if (name != "SCAN" || answer[0] == '-')
            return Comparable(name, answer);
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var page = answer.Split('|'); ; page = server.Ask([name, page[2], .. request[2..]]).Split('|'))
        {
            keys.UnionWith(page[4..]);
            if (page[2] == "0")
                return string.Join('|', keys);
        }
    }

    /// <summary>Without what also differs between two servers of Redis: orders, clocks, numbers of clients and replicas, versions.</summary>
    private static string Comparable(string name, string answer) =>
        name switch
        {
            _ when answer[0] == '-' => answer,
            "KEYS" or "CONFIG" or "PUBSUB" => Sorted(answer),
            "TIME" => Regex.Replace(answer, @"\d{6}\|\$\d\|\d+$", ""),
            "HELLO" => Regex.Replace(answer, @"version\|\$\d\|7[.\d]+|id\|:\d+", ""),
            "CLIENT" or "WAIT" or "COMMAND" => Regex.Replace(answer, @"^:\d+$", ":"),
            "INFO" => Regex.Replace(answer, @"(?<=^.|avg_ttl=)\d+", ""),
            _ => answer,
        };

    private static string Sorted(string list) => string.Join('|', list.Split('|').Order(StringComparer.Ordinal));

    /// <summary>Times that are left differ by how long the test took between two requests: all of them are much longer.</summary>
    private static bool AreSame(string expected, string actual)
    {
        if (expected == actual)
            return true;
        var (lines, others) = (expected.Split('|'), actual.Split('|'));
        return lines.Length == others.Length
            && lines.Zip(others).All(pair => pair.First == pair.Second || AreTimes(pair.First, pair.Second));
    }

    private static bool AreTimes(string one, string other) =>
        one is [':', ..]
        && other is [':', ..]
        && long.Parse(one.AsSpan(1), CultureInfo.InvariantCulture) is > 500_000 and < 100_000_000_000_000 and var a
        && long.Parse(other.AsSpan(1), CultureInfo.InvariantCulture) is > 500_000 and < 100_000_000_000_000 and var b
        && Math.Abs(a - b) < 500_000;
}
