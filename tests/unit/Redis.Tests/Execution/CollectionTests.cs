using Failover.Core.Store;

namespace Failover.Redis.Tests.Execution;

/// <summary>Behavior outside the differential test: effects, limits, partitions, upgrades and JSON.</summary>
public sealed class CollectionTests
{
    private const int Large = 3000;

    [Theory]
    [InlineData("LPUSH list x")]
    [InlineData("RPOP list 2000")]
    [InlineData("LTRIM list 5 9")]
    [InlineData("SADD set x")]
    [InlineData("SPOP set")]
    [InlineData("ZADD zset 7.5 m9")]
    [InlineData("ZREMRANGEBYRANK zset 0 -1")]
    [InlineData("XADD stream MAXLEN 5 * f v")]
    [InlineData("COPY zset other")]
    public void A_change_of_a_large_collection_is_a_small_entry(string request)
    {
        using var server = Filled();

        Assert.NotEqual('-', server.Run(request)[0]);

        Assert.InRange(Assert.IsType<Command.Effects>(server.Node.Primaries!.Log[^1].Command).Changes.Length, 1, 100);
    }

    [Theory]
    [InlineData("SSCAN set")]
    [InlineData("ZSCAN zset")]
    public void A_scan_returns_each_lasting_member_once(string command)
    {
        using var server = Filled();
        var (seen, cursor) = (new List<string>(), "0");
        do
        {
            var page = server.Run($"{command} {cursor} COUNT 100").Split('|');
            Assert.InRange(page.Length, 4, 450);
            seen.AddRange(page.Where(word => word[0] == 'm'));
            cursor = page[2];
            server.Run($"SADD set new{cursor}|ZADD zset 1 new{cursor}");
        } while (cursor != "0");

        Assert.Equal(Members().Order(), seen.Order());
    }

    [Fact]
    public void Random_members_are_distinct_and_vary()
    {
        using var server = Filled();

        var (picked, popped) = (Names("SRANDMEMBER set 1000"), Names("SPOP set 1000"));

        Assert.Equal((1000, 1000, $":{Large - 1000}"), (picked.Count, popped.Count, server.Run("SCARD set")));
        Assert.InRange(picked.Intersect(popped).Count(), 200, 470);
        Assert.Empty(popped.Intersect(Names("SMEMBERS set")));

        HashSet<string> Names(string request) => [.. server.Run(request).Split('|').Where(word => word[0] == 'm')];
    }

    [Theory]
    [InlineData("RPUSH k")]
    [InlineData("SADD k")]
    [InlineData("ZADD k 1")]
    [InlineData("XADD k * f")]
    public void The_value_limit_applies_to_an_element(string request)
    {
        using var server = new TestServer();
        string Add(char letter, int length) => server.Client.Ask([.. request.Split(' '), new string(letter, length)]);

        Assert.All((string[])[Add('a', 1 << 20), Add('b', 1 << 20)], reply => Assert.NotEqual('-', reply[0]));
        Assert.Equal("-ERR the value is too large (failover.limits.value)", Add('c', (1 << 20) + 1));
    }

    [Fact]
    public void Consumers_can_drain_a_full_store()
    {
        using var server = new TestServer();
        server.Run("RPUSH q a b|XADD s 1 f v|XGROUP CREATE s g 0");
        server.Node.Primaries!.LimitGrowth(0);

        Assert.StartsWith("-OOM", server.Run("RPUSH q c"), StringComparison.Ordinal);
        Assert.Equal("$1|b|$1|a", server.Run("RPOPLPUSH q working|LPOP q"));
        Assert.EndsWith(
            "|v|:1|:1",
            server.Run("XREADGROUP GROUP g me STREAMS s >|XACK s g 1|XDEL s 1"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("BLPOP a b 0")]
    [InlineData("RPOPLPUSH a b")]
    [InlineData("RENAME a b")]
    [InlineData("EVAL \"redis.call('keys', '*') return redis.call('expire', 'a', 60)\" 0")]
    public void A_request_across_partitions_leaves_a_collection_as_it_is(string request)
    {
        using var server = new TestServer(partitions: 4);
        Assert.NotEqual(HashSlot.PartitionOf("a", 4), HashSlot.PartitionOf("b", 4));
        server.Run("RPUSH a x");

        Assert.StartsWith("-CROSSSLOT", server.Run(request), StringComparison.Ordinal);
        Assert.Equal("*1|$1|x|$1|x", server.Run("LRANGE a 0 -1|BLMOVE a {a}2 LEFT LEFT 0"));
    }

    [Theory]
    [InlineData("RPUSH k a 1 \"\\xff\"", """["a","1",{"encoding":"base64","value":"/w=="}]""")]
    [InlineData("SADD k 10 9", """["9","10"]""")]
    [InlineData("ZADD k inf b 0.5 a", """[{"member":"a","score":0.5},{"member":"b","score":"inf"}]""")]
    [InlineData(
        "XADD k 1-2 f v|XGROUP CREATE k g 0",
        """{"lastId":"1-2","maxDeletedId":"0-0","entriesAdded":1,"entries":[{"id":"1-2","fields":["f","v"]}],"groups":[{"name":"g","lastDeliveredId":"0-0","entriesRead":-1}]}"""
    )]
    public void Http_shows_a_collection_as_json(string requests, string json)
    {
        using var server = new TestServer();

        server.Run(requests);

        Assert.Equal(json, $"{server.Node.Find("k")?.Json}");
    }

    [Theory]
    [InlineData("list", "[]")]
    [InlineData("list", "{}")]
    [InlineData("zset", """[{"member":"a"}]""")]
    [InlineData("zset", """[{"member":"a","score":"nan"}]""")]
    [InlineData("stream", """{"entries":[]}""")]
    [InlineData(
        "stream",
        """{"lastId":"1-0","maxDeletedId":"0-0","entriesAdded":1,"entries":[{"id":"2-0","fields":["f","v"]}]}"""
    )]
    [InlineData(
        "stream",
        """{"lastId":"1-0","maxDeletedId":"0-0","entriesAdded":1,"entries":[{"id":"1-0","fields":["f"]}]}"""
    )]
    public void A_malformed_collection_cannot_be_imported(string type, string json) =>
        Assert.Null(DataType.Named(type)!.FromJson("k", json));

    [Fact]
    public void An_edited_backup_may_repeat_a_member()
    {
        var json = """[{"member":"a","score":1},{"member":"b","score":2},{"member":"a","score":3}]""";

        var imported = DataType.SortedSet.FromJson("k", json)!.Value.Result(default, 1);

        Assert.Equal("""[{"member":"b","score":2},{"member":"a","score":3}]""", $"{imported.Value.ToJson()}");
    }

    private static string[] Members() => [.. Enumerable.Range(0, Large).Select(i => $"m{i}")];

    private static TestServer Filled()
    {
        var server = new TestServer();
        server.Client.Ask(["RPUSH", "list", .. Members()]);
        server.Client.Ask(["SADD", "set", .. Members()]);
        server.Client.Ask(["ZADD", "zset", .. Members().SelectMany(member => new[] { member[1..], member })]);
        server.Client.Ask("EVAL", "for i = 1, 500 do redis.call('xadd', 'stream', i, 'f', 'v') end", "0");
        return server;
    }
}
