using System.Threading.Channels;

namespace Failover.Redis.Tests.Routing;

/// <summary>The order of a pipeline that a node cannot send to the primary as one request.</summary>
public sealed class PipelineOrderTests
{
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
}
