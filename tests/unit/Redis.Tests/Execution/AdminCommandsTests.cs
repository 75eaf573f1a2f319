namespace Failover.Redis.Tests.Execution;

public sealed class AdminCommandsTests
{
    [Fact]
    public void Clients_are_listed_and_killed()
    {
        using var server = new TestServer();
        var worker = server.Connect();
        worker.Ask("CLIENT", "SETNAME", "worker");
        worker.Ask("SUBSCRIBE", "news");

        var fields = server
            .Run("CLIENT LIST TYPE pubsub")
            .Split('|')[1]
            .Split(' ')
            .Select(f => f.Split('='))
            .ToDictionary(f => f[0], f => f[1]);

        Assert.Equal(
            ("worker", "1", "P", "subscribe"),
            (fields["name"], fields["sub"], fields["flags"], fields["cmd"])
        );
        Assert.Equal($"{server.EndPoint}", fields["laddr"]);
        Assert.Equal(
            "+OK|-ERR No such client",
            server.Run($"CLIENT KILL {fields["addr"]}|CLIENT KILL {fields["addr"]}")
        );
        Assert.Throws<EndOfStreamException>(worker.Read);
        Assert.Equal(":0|:1", server.Run("CLIENT KILL TYPE normal|CLIENT KILL TYPE normal SKIPME no"));
        Assert.Throws<EndOfStreamException>(server.Client.Read);
    }

    [Fact]
    public void The_slow_log_covers_all_partitions()
    {
        using var server = new TestServer(partitions: 4);
        Assert.Equal("+OK|:0", server.Run("SET a 1|SLOWLOG LEN"));

        server.Run($"CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1|GET a|INCR a|SET b {new string('x', 130)}");

        var log = server.Run("SLOWLOG GET");
        Assert.Contains("|*2|$4|INCR|$1|a|", log, StringComparison.Ordinal);
        Assert.Contains($"|{new string('x', 128)}... (2 more bytes)|", log, StringComparison.Ordinal);
        Assert.Equal(":2|+OK|:0", server.Run("SLOWLOG LEN|SLOWLOG RESET|SLOWLOG LEN"));
    }

    [Fact]
    public void Memory_usage_grows_with_the_value()
    {
        using var server = new TestServer();
        server.Client.Ask(["RPUSH", "q", .. Enumerable.Repeat(new string('x', 100), 1000)]);

        Assert.InRange(long.Parse(server.Run("MEMORY USAGE q")[1..]), 100_000, 130_000);
    }
}
