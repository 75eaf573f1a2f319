namespace Failover.Redis.Tests.Execution;

public sealed class MemoryLimitTests : IDisposable
{
    /// <summary>Like a worker of BullMQ: it takes a job, and then stores a lock and an event.</summary>
    private const string Fetch =
        "local job = redis.call('rpoplpush', 'waiting', 'active') redis.call('set', 'lock' .. job, ARGV[1]) return job";

    private const string Produce = "redis.call('incr', 'id') return redis.call('lpush', 'waiting', ARGV[1])";

    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public void Consumers_that_never_acknowledge_stop_at_the_hard_limit_and_their_group_can_be_destroyed()
    {
        Ask("EVAL", "for i = 1, 500 do redis.call('xadd', 's', i, 'f', 'v') end", "0");
        Ask("XGROUP", "CREATE", "s", "g", "0");
        var before = Usage("s");
        _server.Node.Primaries!.LimitGrowth(0, reserve: 10_000);

        var replies = Enumerable
            .Range(0, 50)
            .Select(_ => Ask("XREADGROUP GROUP g me COUNT 10 STREAMS s >".Split(' ')))
            .ToArray();

        Assert.Equal(["*1", "-OOM"], replies.Select(Code).Distinct());
        Assert.InRange(Usage("s") - before, 9_000, 10_000);
        Assert.Equal(":1", Ask("XGROUP", "DESTROY", "s", "g"));
    }

    [Fact]
    public void A_transaction_is_refused_whole_if_its_copies_would_not_fit()
    {
        Ask(["RPUSH", "template", .. Enumerable.Repeat(new string('v', 1_000), 100)]);
        _server.Node.Primaries!.LimitGrowth(250_000);

        Assert.Equal(
            "-OOM",
            Code(_server.Run("MULTI|COPY template a|COPY template b|COPY template c|EXEC").Split('|')[^1])
        );
        Assert.Equal(":0", Ask("EXISTS", "a"));
        Assert.EndsWith(
            "*2|:1|:1",
            _server.Run("MULTI|COPY template a|COPY template b|EXEC"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Each_command_of_a_pipeline_is_checked_against_those_before_it()
    {
        _server.Node.Primaries!.LimitGrowth(1_500);
        var value = new string('v', 1_000);

        var replies = _server.Run($"SET a {value}|SET b {value}|SET c {value}|DEL a|SET c {value}");

        Assert.Equal(["+OK", "+OK", "-OOM", ":1", "+OK"], replies.Split('|').Select(Code));
    }

    [Fact]
    public void A_script_that_begins_by_taking_a_job_may_use_the_reserve_and_a_producer_may_not()
    {
        _server.Run("RPUSH waiting 1 2|SET id 2");
        _server.Node.Primaries!.LimitGrowth(0, reserve: 1_000);

        Assert.Equal("-OOM", Code(Ask("EVAL", Produce, "0", "3")));
        Assert.Equal("$1|2", Ask("EVAL", Fetch, "0", "token"));
        Assert.Equal("-OOM", Code(Ask("EVAL", Fetch, "0", new string('t', 1_000))));
        Assert.Equal("$1|2|:1", _server.Run("GET id|LLEN waiting"));
    }

    [Theory]
    [InlineData("#!lua\nreturn 1", "-OOM")]
    [InlineData("#!lua flags=allow-stale\nreturn redis.call('del', 'k')", "-OOM")]
    [InlineData("#!lua flags=allow-oom,no-cluster\nreturn redis.call('set', 'k', 1)", "+OK")]
    [InlineData("#!lua flags=allow-oom\nreturn redis.call('set', 'k', string.rep('v', 5000))", "-OOM")]
    [InlineData("#!lua flags=no-writes\nreturn redis.call('exists', 'k')", ":0")]
    [InlineData("#!lua flags=no-writes\nreturn redis.call('del', 'k')", "-ERR Write commands are not allowed")]
    [InlineData("#!lua flags=fast\nreturn 1", "-ERR Unexpected flag in script shebang: fast")]
    [InlineData("#!lua name=f\nreturn 1", "-ERR Unknown lua shebang option: name=f")]
    [InlineData("#!js\nreturn 1", "-ERR Unexpected engine in script shebang: #!js")]
    [InlineData("#!lua", "-ERR Invalid script shebang")]
    [InlineData("#!lua flags=no-writes\nerror('here')", "-ERR user_script:2: here")]
    public void The_flags_of_a_script_decide_whether_it_runs_on_a_full_store(string script, string reply)
    {
        _server.Node.Primaries!.LimitGrowth(0);

        Assert.StartsWith(reply, Ask("EVAL", script, "0"), StringComparison.Ordinal);
    }

    [Fact]
    public void Whatever_removes_data_runs_above_the_hard_limit()
    {
        _server.Run("RPUSH l a b c|SADD s a b|ZADD z 1 a 2 b|HSET h f 1 g 2|XADD x 1 f v|XADD x 2 f v|SET k v");
        _server.Node.Primaries!.LimitGrowth(-400, reserve: 0);

        var replies = _server.Run(
            "LPOP l|LTRIM l 0 0|SPOP s|ZPOPMIN z|HDEL h f|XDEL x 1|XTRIM x MAXLEN 0|EXPIRE k 9|DEL k"
        );

        Assert.DoesNotContain("-", replies, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_script_in_a_transaction_restores_a_collection_that_it_changed_many_times()
    {
        const string churn = "for i = 1, 200 do redis.call('rpush', 'l', i) redis.call('set', 'k', i) end error('no')";
        Ask("MULTI");
        Ask("RPUSH", "l", "a");
        Ask("SET", "k", "v");
        Ask("EVAL", churn, "0");
        Ask("EXEC");

        Assert.Equal(":1|$1|v", _server.Run("LLEN l|GET k"));
    }

    [Fact]
    public void Info_shows_shares_that_add_up_to_the_total()
    {
        using var server = new TestServer(memoryBytes: 384 << 20);

        var limits = System.Text.RegularExpressions.Regex.Matches(
            server.Client.Ask("INFO", "memory"),
            "limit=([0-9]+)"
        );

        Assert.Equal(384 << 20, limits.Sum(limit => long.Parse(limit.Groups[1].Value, null)));
    }

    private static string Code(string reply) => reply.Split(' ', '|')[0];

    private string Ask(params string[] words) => _server.Client.Ask(words);

    private long Usage(string key) => long.Parse(Ask("MEMORY", "USAGE", key)[1..], null);
}
