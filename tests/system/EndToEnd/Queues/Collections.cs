using System.Net;
using System.Text.RegularExpressions;

namespace Failover.EndToEnd.Queues;

/// <summary>One value of each type, large enough for several chunks of a snapshot and several lines of a backup.</summary>
internal static class Collections
{
    private const string Script = """
        for i = 1, 1500 do
            local text = i .. ('\255 "x"'):rep(10)
            redis.call('rpush', 'list', text)
            redis.call('sadd', 'set', i)
            redis.call('zadd', 'zset', i / 4, text)
            redis.call('xadd', 'stream', i .. '-1', 'field', text)
        end
        """;

    public static Task<RedisConversation> Connect(LocalFormation formation, string node) =>
        RedisConversation.With(IPEndPoint.Parse(formation.Node(node).Redis));

    public static void Fill(RedisConversation server)
    {
        Assert.Equal("$-1", server.Ask("EVAL", Script, "0"));
        string[] requests =
        [
            "ZADD zset -inf low inf high",
            "XDEL stream 1400-1",
            "XGROUP CREATE stream group 0",
            "XREADGROUP GROUP group alice COUNT 700 STREAMS stream >",
            "XCLAIM stream group bob 0 5-1",
            "XGROUP CREATE empty idle $ MKSTREAM",
            "HSET hash \u00ff 1",
            "SET text 007",
            "EXPIRE list 5000",
        ];
        Assert.All(requests, request => Assert.NotEqual('-', server.Ask(request.Split(' '))[0]));
    }

    public static async Task<string[]> Describe(LocalFormation formation, string node)
    {
        using var server = await Connect(formation, node);
        return Describe(server);
    }

    /// <summary>Without times and memory layouts, which differ between servers.</summary>
    public static string[] Describe(RedisConversation server) =>
        [
            server.Ask("LRANGE", "list", "0", "-1"),
            server.Ask("SORT", "set"),
            server.Ask("ZRANGE", "zset", "0", "-1", "WITHSCORES"),
            server.Ask("HGETALL", "hash"),
            server.Ask("GET", "text"),
            Regex.Replace(server.Ask("TTL", "list"), "^:(5000|4[0-9]{3})$", "about 5000"),
            .. from key in (string[])["stream", "empty"]
            select Regex.Replace(
                server.Ask("XINFO", "STREAM", key, "FULL", "COUNT", "0"),
                @"(?<=radix-tree-\w+\|):\d+|:\d{13}",
                ""
            ),
        ];
}
