namespace Failover.Redis.Tests.Scripting;

public sealed class LongScriptTests : IDisposable
{
    private readonly TestServer _server = new(scriptTime: TimeSpan.FromMinutes(1));

    public void Dispose() => _server.Dispose();

    /// <summary>BullMQ trims its finished jobs like this, in the script that finishes another one.</summary>
    [Fact]
    public void A_script_that_trims_many_old_jobs_completes_within_the_configured_limit()
    {
        const string finish = """
            for job = ARGV[1] + 1, ARGV[1] + 1000 do
              redis.call('hset', 'job:' .. job, 'name', 'mail')
              redis.call('zadd', 'completed', job, job)
            end
            """;
        const string trim = """
            for _, job in ipairs(redis.call('zrevrange', 'completed', 10, -1)) do
              redis.call('del', 'job:' .. job, 'job:' .. job .. ':logs', 'job:' .. job .. ':dependencies')
            end
            return redis.call('zremrangebyrank', 'completed', 0, -11)
            """;
        for (var first = 0; first < 50_000; first += 1_000)
            _server.Client.Ask("EVAL", finish, "0", $"{first}");

        Assert.Equal(":49990", _server.Client.Ask("EVAL", trim, "0"));
        Assert.Equal(":11", _server.Client.Ask("DBSIZE"));
    }
}
