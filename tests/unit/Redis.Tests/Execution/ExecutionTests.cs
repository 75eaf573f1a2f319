using Failover.Core.Store;

namespace Failover.Redis.Tests.Execution;

/// <summary>Effects, routing between partitions, and limits.</summary>
public sealed class ExecutionTests
{
    [Theory]
    [InlineData("HSET hash f7 x")]
    [InlineData("HDEL hash f7")]
    [InlineData("EXPIRE hash 60")]
    [InlineData("RENAME hash other")]
    [InlineData("EXPIRE text 60")]
    [InlineData("APPEND text x")]
    public void A_small_change_of_a_large_value_is_a_small_entry(string request)
    {
        using var server = new TestServer();
        server.Client.Ask(["HSET", "hash", .. Fields(3000)]);
        server.Client.Ask("SET", "text", new string('v', 100_000));

        server.Run(request);

        var entry = Assert.Single(server.Node.Primaries!.Log[2..]);
        Assert.InRange(Assert.IsType<Command.Effects>(entry.Command).Changes.Length, 1, 32);
    }

    [Fact]
    public void A_large_hash_keeps_insertion_order_and_is_scanned_in_pages()
    {
        using var server = new TestServer();
        var names = Fields(3000).Where(word => word[0] == 'f').ToArray();
        server.Client.Ask(["HSET", "hash", .. Fields(3000)]);

        Assert.Equal(names, server.Run("HSET hash f5 x|HKEYS hash").Split('|').Where(word => word[0] == 'f'));
        var (scanned, cursor) = (new List<string>(), "0");
        do
        {
            var page = server.Run($"HSCAN hash {cursor} COUNT 200").Split('|');
            Assert.InRange(page.Length, 5, 1000);
            scanned.AddRange(page.Where(word => word[0] == 'f'));
            cursor = page[2];
        } while (cursor != "0");
        Assert.Equal(names.Order(), scanned.Order());
    }

    [Fact]
    public void A_node_that_has_just_started_finds_loaded_scripts()
    {
        using var server = new TestServer();
        var digest = server.Client.Ask("SCRIPT", "LOAD", "return 7").Split('|')[1];
        server.Node.IsStarting = true;

        Assert.Equal(":7", server.Run($"EVALSHA {digest} 0"));
    }

    [Fact]
    public void Reads_write_nothing_to_the_log()
    {
        using var server = new TestServer();

        server.Run("GET a|MGET a b|HGETALL h|SCAN 0|WATCH a|MULTI|TTL a|EXEC");

        Assert.Empty(server.Node.Primaries!.Log);
    }

    // With four partitions, a is in 3, b in 0, c in 1 and d in 2.
    [Theory]
    [InlineData(
        "SET a 1|SET b 2|SET a 3|PING|GET b|GET a|GET c|INCR b|INCR a",
        "+OK|+OK|+OK|+PONG|$1|2|$1|3|$-1|:3|:4"
    )]
    [InlineData("SET a 1|SET c 2|MGET c b a c|EXISTS a b c a", "+OK|+OK|*4|$1|2|$-1|$1|1|$1|2|:3")]
    [InlineData("MSET a 1 b 2|EXISTS a b", "-CROSSSLOT several partitions|:0")]
    [InlineData("MULTI|SET a 1|SET b 1|EXEC|GET a", "+OK|+QUEUED|+QUEUED|-CROSSSLOT several partitions|$-1")]
    [InlineData("SET b 1|EVAL \"return redis.call('incr', 'a')\" 0|INCR b|GET a", "+OK|:1|:2|$1|1")]
    [InlineData("SET a 1|SET b 1|EVAL \"return #redis.call('keys', '*')\" 0|FLUSHDB|DBSIZE", "+OK|+OK|:2|+OK|:0")]
    [InlineData(
        "SCRIPT LOAD \"return 'hi'\"|EVALSHA 2f31ba2bb6d6a0f42cc159d2e2dad55440778de3 1 d",
        "$40|2f31ba2bb6d6a0f42cc159d2e2dad55440778de3|$2|hi"
    )]
    public void Requests_find_their_partitions(string requests, string replies)
    {
        using var server = new TestServer(partitions: 4);

        Assert.Equal(replies, server.Run(requests));
    }

    [Fact]
    public void Replies_stay_in_order_when_partitions_answer_in_part()
    {
        using var server = new TestServer(partitions: 4);
        foreach (var key in "abc")
            server.Client.Ask("SET", $"{key}", new string(key, key == 'c' ? 1 : 40_000));
        const string order = "aaacbbacbbbcaacab";

        var replies = server.Run(string.Join('|', order.Select(key => $"GET {key}")));

        Assert.Equal(order, string.Concat(replies.Split('|').Select(line => line[0]).Where(char.IsLetter)));
    }

    [Fact]
    public void A_full_store_accepts_only_writes_that_do_not_grow_it()
    {
        using var server = new TestServer();
        server.Run("SET a long|HSET h f 1 g 2");
        server.Node.Primaries!.LimitGrowth(-100);

        var replies = server.Run("EXPIRE a 60|SET a x|SET b x|HSET h f 3|HSET h k 1|HDEL h g|EXISTS b");

        Assert.Equal(
            [":1", "+OK", "-OOM", ":0", "-OOM", ":1", ":0"],
            replies.Split('|').Select(reply => reply.Split(' ')[0])
        );
    }

    [Fact]
    public void A_reply_over_the_limit_is_an_error()
    {
        using var server = new TestServer(memoryBytes: 16 << 20);
        server.Client.Ask("SET", "a", new string('v', 400_000));

        Assert.Equal("-ERR the reply is larger than 1 MiB|:1", server.Run("MGET a a a|EXISTS a"));
    }

    [Fact]
    public void A_client_that_sends_too_much_before_it_reads_gets_an_error_and_others_stay()
    {
        using var server = new TestServer(memoryBytes: 16 << 20);
        var key = new string('k', 1000);
        server.Client.Ask("SET", key, new string('v', 100_000));
        var greedy = server.Connect();

        var reply = greedy.Say(string.Concat(Enumerable.Repeat($"GET {key}\r\n", 20_000)) + "SET last 1\r\n");
        while (reply[0] == '$')
            reply = greedy.Read();

        Assert.StartsWith("-ERR client buffers exceed 2 MiB", reply, StringComparison.Ordinal);
        Assert.Equal(":0", server.Run("EXISTS last"));
    }

    [Fact]
    public void A_subscriber_that_does_not_read_is_disconnected()
    {
        using var server = new TestServer(memoryBytes: 16 << 20);
        var subscriber = server.Connect();
        var reply = subscriber.Ask("SUBSCRIBE", "news");

        for (var i = 0; i < 200; i++)
            server.Client.Ask("PUBLISH", "news", new string('v', 100_000));
        while (reply[0] == '*')
            reply = subscriber.Read();

        Assert.StartsWith("-ERR client buffers exceed", reply, StringComparison.Ordinal);
        Assert.Throws<EndOfStreamException>(subscriber.Read);
    }

    private static IEnumerable<string> Fields(int count) =>
        Enumerable.Range(0, count).SelectMany(i => new[] { $"f{i}", "value" });
}
