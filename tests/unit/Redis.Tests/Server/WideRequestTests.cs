namespace Failover.Redis.Tests.Server;

/// <summary>The clients of this node share 8 MiB, which is enough for about 20,000 names.</summary>
public sealed class WideRequestTests : IDisposable
{
    private readonly TestServer _server = new(partitions: 2, memoryBytes: 64 << 20);

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("SUBSCRIBE")]
    [InlineData("UNSUBSCRIBE")]
    [InlineData("WATCH")]
    [InlineData("BLPOP")]
    [InlineData("MGET")]
    [InlineData("PUBSUB NUMSUB")]
    [InlineData("SCRIPT EXISTS")]
    public void A_request_with_more_names_than_memory_allows_is_refused(string command)
    {
        var reply = _server.Client.Ask([.. command.Split(' '), .. Names(0, 30_000)]);

        Assert.StartsWith("-ERR too many arguments", reply, StringComparison.Ordinal);
        Assert.Equal("+PONG", _server.Run("PING"));
    }

    [Theory]
    [InlineData("SUBSCRIBE", 12_000, "-ERR the subscriptions would exceed 8 MiB on this node")]
    [InlineData("PSUBSCRIBE", 6_000, "-ERR a connection can subscribe to at most 10000 patterns")]
    public void Subscriptions_add_up_and_a_refusal_keeps_the_earlier_ones(string command, int count, string refusal)
    {
        _server.Client.Send([command, .. Names(0, count)]);
        for (var i = 0; i < count; i++)
            _server.Client.Read();

        Assert.Equal(refusal, _server.Client.Ask([command, .. Names(count, count)]));

        var other = _server.Connect();
        Assert.Equal(":1:0", other.Ask("PUBLISH", "0", "x") + other.Ask("PUBLISH", $"{count}", "x"));
    }

    private static IEnumerable<string> Names(int first, int count) =>
        Enumerable.Range(first, count).Select(i => $"{i}");
}
