using Failover.Core.Store;

namespace Failover.Redis.Tests.Execution;

/// <summary>The client's node executes a script that searches all partitions, and commits it with a version check.</summary>
public sealed class OptimisticCommandsTests : IDisposable
{
    private readonly TestServer _server = new(partitions: 4);

    public void Dispose() => _server.Dispose();

    [Fact]
    public void A_concurrent_write_is_not_lost()
    {
        BeforeCommit(() => _server.Node.Put("n", "\"10\""));

        Assert.Equal(":3", Eval("return redis.call('append', 'n', '!')"));
        Assert.Equal("$3|10!", _server.Run("GET n"));
    }

    [Theory]
    [InlineData("SET {t}a 1 EX 9", "redis.call('append', '{t}a', 2)", true)]
    [InlineData("SET {t}a 1 EX 9", "redis.call('set', '{t}a', 2, 'keepttl')", true)]
    [InlineData("HSET {t}a f 1|EXPIRE {t}a 9", "redis.call('hincrby', '{t}a', 'f', 1)", true)]
    [InlineData("SET {t}a 1 EX 9", "redis.call('expire', '{t}a', 8) redis.call('incr', '{t}a')", false)]
    [InlineData("SET {t}b 1 EX 9", "redis.call('incr', '{t}b') redis.call('rename', '{t}b', '{t}a')", false)]
    [InlineData("SET {t}b 1 EX 9", "redis.call('copy', '{t}b', '{t}a')", false)]
    public void A_change_keeps_the_deadline_unless_it_sets_one(string setup, string script, bool isKept)
    {
        _server.Run(setup);

        Eval(script);

        var transaction = Assert.IsType<Command.Transaction>(_server.Node.LastCommand);
        var ttl = transaction.Changes.Single(change => change.Key == "{t}a").Ttl;
        Assert.InRange(ttl.TotalSeconds, 7, 9.001);
        Assert.Equal(isKept, TimeToLive.KeepsTtl(ttl));
    }

    [Fact]
    public void A_script_reads_all_keys_as_of_one_moment()
    {
        _server.Run("MSET {t}a 1 {t}b 1");
        BeforeCommit(() =>
        {
            _server.Node.Put("{t}a", "2");
            _server.Node.Put("{t}b", "2");
        });

        Assert.Equal("$2|22", Eval("return redis.call('get', '{t}a') .. redis.call('get', '{t}b')"));
    }

    [Theory]
    [InlineData("'n' .. math.random(1e9)")]
    [InlineData("table.concat(redis.call('time'))")]
    public void A_script_may_name_its_key_unpredictably(string key) =>
        Assert.Equal(":1", Eval($"return redis.call('incr', '{{t}}' .. {key})"));

    [Fact]
    public void A_script_that_writes_a_set_is_refused_and_changes_nothing()
    {
        var reply = Eval("redis.call('set', '{t}k', 'v') redis.call('sadd', '{t}s', 'a')");

        Assert.StartsWith("-CROSSSLOT", reply, StringComparison.Ordinal);
        Assert.Equal(":0", _server.Run("EXISTS {t}k"));
    }

    private string Eval(string script) => _server.Client.Ask("EVAL", $"redis.call('keys', 'none*') {script}", "0");

    private void BeforeCommit(Action change) =>
        _server.Node.BeforeWrite = () =>
        {
            _server.Node.BeforeWrite = null;
            change();
        };
}
