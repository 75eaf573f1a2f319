using System.Threading.Channels;

namespace Failover.Redis.Tests.Routing;

/// <summary>The order of a pipeline that a node cannot send to the primary as one request.</summary>
public sealed class PipelineOrderTests
{
    /// <summary>With four partitions, each of the keys <c>a</c>, <c>b</c>, <c>c</c> and <c>d</c> is in another one.</summary>
    /// <param name="rounds">The number of requests that are in flight together.</param>
    [Theory]
    [InlineData("SET a 1 EX 9|INCR b|HSET c f v|EXPIRE c 9|INCR a|DEL d", "4", "+OK|:1|:1|:1|:2|:0")]
    [InlineData("INCR a|STRLEN a|INCR b", "2", ":1|:1|:1")]
    [InlineData("HSET a f v|INCR b|LPUSH c job", "2 1", ":1|:1|:1")]
    [InlineData("INCR a|ZADD b 1 job", "1 1", ":1|:1")]
    [InlineData("RPUSH a x|XADD b 1-1 f v", "1 1", ":1|$3|1-1")]
    [InlineData("LPUSH a job|LPUSH b job|INCR c|LPUSH d job", "3 1", ":1|:1|:1|:1")]
    [InlineData("INCR a|LPUSH {a}q job|INCR b", "1 1", ":1|:1|:1")]
    [InlineData("INCR a|MULTI|INCR b|EXEC|INCR c", "1 1 1", ":1|+OK|+QUEUED|*1|:1|:1")]
    [InlineData("INCR a|EVAL \"return 7\" 1 b|INCR c", "1 1 1", ":1|:7|:1")]
    [InlineData("INCR a|MSET b 1 {b}2 2|INCR c", "1 1 1", ":1|+OK|:1")]
    [InlineData("INCR a|PUBLISH news x|INCR b", "1 1", ":1|:0|:1")]
    public async Task Commands_overlap_between_partitions_unless_they_signal_or_have_several_keys(
        string requests,
        string rounds,
        string replies
    )
    {
        using var server = new TestServer(partitions: 4);

        Assert.Equal((rounds, replies), await RunInRounds(server, requests));
    }

    [Fact]
    public async Task A_read_of_several_partitions_does_not_see_a_later_write()
    {
        using var server = new TestServer(partitions: 4);

        var (_, replies) = await RunInRounds(server, "MULTI|KEYS *|EXEC|SET a late");

        Assert.Equal("+OK|+QUEUED|*1|*0|+OK", replies);
    }

    [Fact]
    public async Task A_message_is_published_only_after_the_writes_before_it()
    {
        using var server = new TestServer(partitions: 4);
        var subscriber = server.Connect();
        subscriber.Say("SUBSCRIBE news\r\n");
        var unsent = server.Node.Unsent = Channel.CreateUnbounded<Action>();
        var replies = Task.Run(() => server.Run("SET a 1|PUBLISH news after"));

        var write = await unsent.Reader.ReadAsync();
        server.Loop.Run(() => server.PubSub.Deliver("news", "before"));
        write();

        Assert.EndsWith("|before", subscriber.Read(), StringComparison.Ordinal);
        Assert.EndsWith("|after", subscriber.Read(), StringComparison.Ordinal);
        Assert.Equal("+OK|:1", await replies.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_starting_node_sends_a_read_only_after_the_previous_one_has_returned()
    {
        using var server = new TestServer(partitions: 4);
        server.Node.IsStarting = true;
        var unsent = server.Node.Unsent = Channel.CreateUnbounded<Action>();
        var replies = Task.Run(() => server.Run("EXISTS a|EXISTS a|EXISTS a"));

        var sendFirst = await unsent.Reader.ReadAsync();
        sendFirst();
        var sendRest = await unsent.Reader.ReadAsync();
        server.Loop.Run(() => server.Node.Put("a", "1"));
        sendRest();

        Assert.Equal(":0|:1|:1", await replies.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void A_node_that_joins_between_two_writes_of_a_key_keeps_their_order()
    {
        using var server = new TestServer(partitions: 4);
        (server.Node.IsStarting, server.Node.JoinsAfterRouting) = (true, true);

        Assert.Equal("+OK|+OK|:21", server.Run("SET a 10|SET a 20|INCR a"));
    }

    /// <summary>The requests of each round execute from the last to the first.</summary>
    private static async Task<(string Rounds, string Replies)> RunInRounds(TestServer server, string requests)
    {
        var (unsent, rounds) = (server.Node.Unsent = Channel.CreateUnbounded<Action>(), new List<int>());
        var replies = Task.Run(() => server.Run(requests));
        while (await Task.WhenAny(replies, unsent.Reader.WaitToReadAsync().AsTask()) != replies)
        {
            var round = new Stack<Action>();
            server.Loop.Run(() =>
            {
                while (unsent.Reader.TryRead(out var send))
                    round.Push(send);
            });
            rounds.Add(round.Count);
            while (round.TryPop(out var send))
                send();
        }

        return (string.Join(' ', rounds), await replies);
    }
}
