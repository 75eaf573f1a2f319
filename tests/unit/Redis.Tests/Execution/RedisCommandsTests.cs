using Failover.Core.Store;

namespace Failover.Redis.Tests.Execution;

public sealed class RedisCommandsTests : IDisposable
{
    private TestServer Server { get; } = new();

    public void Dispose() => Server.Dispose();

    [Theory]
    [InlineData("SET n 5|INCR n|DECRBY n 10|GET n", "+OK|:6|:-4|$2|-4")]
    [InlineData("SET a x NX|SET a y NX|SET a y XX GET|GET a|SET b z XX", "+OK|$-1|$1|x|$1|y|$-1")]
    [InlineData("SETNX a x|SETNX a y|MGET a b|EXISTS a b a|DEL a b|STRLEN a", ":1|:0|*2|$1|x|$-1|:2|:1|:0")]
    [InlineData(
        "SET a 9223372036854775807|INCR a|DEL|GET a b",
        "+OK|-ERR increment or decrement would overflow|-ERR wrong number of arguments for 'del' command|-ERR wrong number of arguments for 'get' command"
    )]
    [InlineData("SET a x|INCR a", "+OK|-ERR value is not an integer or out of range")]
    [InlineData(
        "SET a x EX|GET|FOO",
        "-ERR syntax error|-ERR wrong number of arguments for 'get' command|-ERR unknown command 'FOO', with args beginning with:"
    )]
    [InlineData(
        "PING|ECHO hi|SELECT 15|SELECT 16|HELLO 4",
        "+PONG|$2|hi|+OK|-ERR DB index is out of range|-NOPROTO unsupported protocol version"
    )]
    [InlineData(
        "MSET a 1 b 2|APPEND a 23|GETDEL b|GETDEL b|GETSET a x|MSETNX a 1 c 1|DBSIZE",
        "+OK|:3|$1|2|$-1|$3|123|:0|:1"
    )]
    [InlineData("SET a 1 NX EX 100|SET a 2 NX EX 100|TTL a|PTTL a|TTL b", "+OK|$-1|:100|:100000|:-2")]
    [InlineData(
        "SETEX a 100 1|INCR a|APPEND a 0|TTL a|SET a x KEEPTTL|TTL a|SET a x|TTL a",
        "+OK|:2|:2|:100|+OK|:100|+OK|:-1"
    )]
    [InlineData("SET a 1|PEXPIRE a 9000|TTL a|PERSIST a|TTL a|PERSIST a|EXPIRE b 9", "+OK|:1|:9|:1|:-1|:0|:0")]
    [InlineData("PSETEX a 9000 1|TTL a|EXPIRE a 0|GET a|EXPIRE a -1", "+OK|:9|:1|$-1|:0")]
    [InlineData(
        "SET a 1 EX 0|SETEX a -1 x|SET a 1 EX 5 PX 5|SET a 1 EX 5 KEEPTTL|EXPIRE a x|GET a",
        "-ERR invalid expire time in 'set' command|-ERR invalid expire time in 'setex' command|-ERR syntax error|-ERR syntax error|-ERR value is not an integer or out of range|$-1"
    )]
    [InlineData("MULTI|SETEX a 7 1|TTL a|EXEC|TTL a", "+OK|+QUEUED|+QUEUED|*2|+OK|:7|:7")]
    [InlineData("MULTI|PING|SET a 1|DBSIZE|UNWATCH|EXEC", "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|+PONG|+OK|:1|+OK")]
    [InlineData(
        "SET a 1|SELECT 3|GET a|SET a 3|SET b 3|DBSIZE|SELECT 0|DBSIZE|GET a|FLUSHALL|DBSIZE",
        "+OK|+OK|$-1|+OK|+OK|:2|+OK|:1|$1|1|+OK|:0"
    )]
    [InlineData(
        "SET a +1|INCR a|SET a 007|INCR a|GET a|SET a 7|INCR a",
        "+OK|-ERR value is not an integer or out of range|+OK|-ERR value is not an integer or out of range|$3|007|+OK|:8"
    )]
    [InlineData(
        "HSET h f 1 g 2|HGETALL h|HINCRBY h f 4|GET h|TYPE h|INCR h|HDEL h f g|EXISTS h",
        ":2|*4|$1|f|$1|1|$1|g|$1|2|:5|-WRONGTYPE Operation against a key holding the wrong kind of value|+hash|-WRONGTYPE Operation against a key holding the wrong kind of value|:2|:0"
    )]
    [InlineData(
        "MSET ab 1|SCAN 0 MATCH [a-c]? COUNT 5|SCAN 0 MATCH a|MSET a",
        "+OK|*2|$1|0|*1|$2|ab|*2|$1|0|*0|-ERR wrong number of arguments for 'mset' command"
    )]
    [InlineData(
        "MULTI|SET a 5|INCR a|GET a|EXEC|EXEC",
        "+OK|+QUEUED|+QUEUED|+QUEUED|*3|+OK|:6|$1|6|-ERR EXEC without MULTI"
    )]
    [InlineData(
        "MULTI|SET a x|INCR a|SET b y|EXEC|MGET a b",
        "+OK|+QUEUED|+QUEUED|+QUEUED|*3|+OK|-ERR value is not an integer or out of range|+OK|*2|$1|x|$1|y"
    )]
    [InlineData(
        "MULTI|SET a x|PFADD a|EXEC|GET a",
        "+OK|+QUEUED|-ERR unknown command 'PFADD', with args beginning with: 'a' |-EXECABORT Transaction discarded because of previous errors.|$-1"
    )]
    [InlineData("WATCH a|SET a 1|MULTI|SET a 2|EXEC|GET a", "+OK|+OK|+OK|+QUEUED|*-1|$1|1")]
    [InlineData(
        "WATCH a|MULTI|SET a 2|EXEC|MULTI|SET a 3|DISCARD|GET a",
        "+OK|+OK|+QUEUED|*1|+OK|+OK|+QUEUED|+OK|$1|2"
    )]
    [InlineData(
        "GET a|HELLO 3|GET a|WATCH a|SET a 1|MULTI|EXEC",
        "$-1|%7|$6|server|$5|redis|$7|version|$5|7.2.0|$5|proto|:3|$2|id|:1|$4|mode|$10|standalone|$4|role|$6|master|$7|modules|*0|_|+OK|+OK|+OK|_"
    )]
    [InlineData("WAIT 1 0|CONFIG GET app*|CLIENT SETNAME me|CLIENT GETNAME", ":1|*2|$10|appendonly|$3|yes|+OK|$2|me")]
    public void Answers_are_those_of_Redis(string requests, string answers) => Assert.Equal(answers, Run(requests));

    [Fact]
    public void Clients_of_Sentinel_find_the_primary_and_while_it_is_gone_this_node()
    {
        Server.Node.Current = Formations.Standby();
        Assert.Equal("*2|$9|127.0.0.1|$4|6382", Run("SENTINEL get-master-addr-by-name data"));

        var nodes = Server.Node.Current.Nodes;
        Server.Node.Current = Server.Node.Current with
        {
            Nodes = nodes.SetItem(2, nodes[2] with { Reachability = "unreachable" }),
        };
        Assert.Equal("*2|$9|127.0.0.1|$4|6381", Run("SENTINEL get-master-addr-by-name data"));
        // News of a new primary would not reach a client that knows it by another name.
        Assert.Equal("*-1", Run("SENTINEL get-master-addr-by-name other"));
    }

    [Theory]
    [InlineData("SENTINEL masters|INFO", "redis_mode:sentinel")]
    [InlineData("CLIENT ID|SENTINEL masters|INFO", "redis_mode:standalone")]
    public void A_node_is_a_Sentinel_for_those_who_ask_nothing_else_first(string requests, string mode) =>
        Assert.Contains(mode, Run(requests), StringComparison.Ordinal);

    [Fact]
    public void A_client_without_the_token_learns_and_changes_nothing()
    {
        using var server = new TestServer(token: "secret");

        Assert.Equal(
            "-NOAUTH Authentication required.|-WRONGPASS invalid username-password pair or user is disabled.|+OK|$-1",
            server.Run("GET a|AUTH wrong|AUTH secret|GET a")
        );
    }

    [Fact]
    public void Without_a_primary_clients_are_told_to_try_again_unless_that_might_do_it_twice()
    {
        Server.Node.Refusal = new RequestError(RefusalReason.NoPrimary, "no primary could answer");

        Assert.Equal("-TRYAGAIN no primary could answer|-ERR no primary could answer", Run("GET a|SET a x"));
    }

    [Fact]
    public void A_hash_is_an_object_over_HTTP_and_an_object_of_HTTP_stays_the_text_that_it_is()
    {
        Run("HSET h color green size 5");
        Assert.Equal("{ \t \"color\":\"green\",\"size\":\"5\"}", Server.Node.Find("h")?.Json);

        // As somebody may have typed it at the console.
        Server.Node.Put("o", "{ \"color\":\"red\",\"size\":5}");
        Assert.Equal(
            "$25|{ \"color\":\"red\",\"size\":5}|+string|$3|red|$1|5",
            Run("GET o|TYPE o|HGET o color|HGET o size")
        );
        Assert.Equal(":1|+hash|*3|$3|red|$1|5|$1|x", Run("HSET o more x|TYPE o|HMGET o color size more"));
    }

    [Fact]
    public void A_database_is_read_page_by_page_and_nothing_in_it_is_missed()
    {
        const int keys = 3000;
        for (var i = 0; i < keys; i++)
            Server.Node.Put($"key-{i}", "1");
        Server.Node.Put("db4\u001fother", "1");

        var (seen, pages, cursor) = (new HashSet<string>(), 0, "0");
        do
        {
            var page = Run($"SCAN {cursor} COUNT 100").Split('|');
            cursor = page[2];
            var found = page.Where(line => line.StartsWith("key-", StringComparison.Ordinal)).ToArray();
            Assert.InRange(found.Length, 1, 200);
            Assert.All(found, key => Assert.True(seen.Add(key)));
            // What comes and goes meanwhile changes nothing for the others.
            Run($"SET new-{pages++} 1");
        } while (cursor != "0");

        Assert.Equal(keys, seen.Count);
        Assert.InRange(pages, 15, 40);
        Assert.Equal($":{keys + pages}|+OK|*1|$5|other", Run("DBSIZE|SELECT 4|KEYS *"));
    }

    [Fact]
    public void Keys_are_any_bytes()
    {
        const string key = "\u00ac\u00ed\0\u0005";
        foreach (var database in "03")
        {
            Run($"SELECT {database}");
            Server.Client.Ask("SET", key, "x");
            Server.Client.Ask("APPEND", key, "y");
            Assert.Equal($"*1|$4|{key}|*2|$1|0|*1|$4|{key}", Run("KEYS *|SCAN 0"));
        }

        Assert.Equal("\"xy\"", Server.Node.Find("\u001fbase64 rO0ABQ==")?.Json);
        Assert.Equal("+OK|:0", Run("FLUSHDB|DBSIZE"));
        Assert.Equal("+OK|:1|+none", Run("SELECT 0|DBSIZE|TYPE x"));
    }

    [Fact]
    public void More_keys_than_an_update_over_HTTP_may_have_are_set_and_deleted_at_once()
    {
        var keys = string.Join(' ', Enumerable.Range(0, 1500).Select(i => $"key-{i}"));

        Assert.Equal("+OK|:1500", Run($"MSET {keys.Replace(" ", " 1 ", StringComparison.Ordinal)} 1|DEL {keys}"));
    }

    private string Run(string requests) => Server.Run(requests);
}
