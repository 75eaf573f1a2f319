using Failover.Core.Store;

namespace Failover.Node.Tests.Redis;

/// <summary>During an upgrade, the client's node executes commands.</summary>
public sealed class OptimisticCommandsTests() : RedisCommandsTests(partitions: 0)
{
    [Fact]
    public void Changes_by_another_client_meanwhile_are_not_lost()
    {
        // Between the two that this one does.
        Server.Node.BeforeWrite = () =>
        {
            Server.Node.BeforeWrite = null;
            Server.Node.Put("n", "\"10\"");
        };

        Assert.Equal(":3|$3|10!", Run("APPEND n !|GET n"));
    }

    [Fact]
    public void A_counter_is_written_once_however_often_others_change_it()
    {
        var writes = 0;
        Server.Node.BeforeWrite = () =>
        {
            Assert.Equal(1, ++writes);
            Server.Node.Put("n", "10");
        };

        Assert.Equal(":11", Run("INCR n"));
    }

    [Theory]
    [InlineData("SET a 1 EX 9|APPEND a 2", true)]
    [InlineData("SET a 1 EX 9|SET a 2 KEEPTTL", true)]
    [InlineData("SET a 1 EX 9|MULTI|INCR a|APPEND a 1|EXEC", true)]
    [InlineData("HSET a f 1|EXPIRE a 9|HINCRBY a f 1", true)]
    [InlineData("SET a 1 EX 9|MULTI|INCR a|EXPIRE a 8|INCR a|EXEC", false)]
    [InlineData("SET b 1 EX 9|MULTI|INCR b|RENAME b a|EXEC", false)]
    [InlineData("SET b 1 EX 9|COPY b a", false)]
    public void A_change_lets_the_time_to_live_go_on_unless_it_sets_one(string requests, bool goesOn)
    {
        Run(requests);

        var ttl = Server.Node.LastCommand switch
        {
            Command.Put put => put.Ttl,
            Command.Transaction transaction => transaction.Changes.Single(change => change.Key == "a").Ttl,
            var other => throw new InvalidOperationException($"{other}"),
        };
        Assert.InRange(ttl.TotalSeconds, 7, 9.001);
        Assert.Equal(goesOn, TimeToLive.GoesOn(ttl));
    }

    [Fact]
    public void A_primary_of_an_older_release_names_all_keys_at_once()
    {
        Server.Node.Put("a", "1");
        // It takes the name of a page for a key.
        Server.Node.Put(KeyList.Ask(0, 0, 0, "0"), "1");

        Assert.Equal(":2", Run("DBSIZE"));
        Assert.Equal("a", Run("KEYS a").Split('|')[^1]);
    }

    [Fact]
    public void A_script_reads_all_keys_as_of_one_moment()
    {
        Run("MSET a 1 b 1");
        // After the script has read both, and before it replies.
        Server.Node.BeforeWrite = () =>
        {
            Server.Node.BeforeWrite = null;
            Server.Node.Put("a", "2");
            Server.Node.Put("b", "2");
        };

        Assert.Equal(
            "$2|22",
            Server.Client.Ask("EVAL", "return redis.call('get', 'a') .. redis.call('get', 'b')", "0")
        );
    }

    [Theory]
    [InlineData("'n' .. math.random(1e9)")]
    [InlineData("table.concat(redis.call('time'))")]
    public void A_script_may_name_its_key_unpredictably(string key) =>
        Assert.Equal(":1", Server.Client.Ask("EVAL", $"return redis.call('incr', {key})", "0"));
}
