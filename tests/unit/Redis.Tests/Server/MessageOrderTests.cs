namespace Failover.Redis.Tests.Server;

/// <summary>Messages arrive between the replies that begin and end their subscription. Elsewhere, a RESP2 client reads them as replies.</summary>
public sealed class MessageOrderTests : IDisposable
{
    private const string Subscribed = "*3|$9|subscribe|$1|a|:1";
    private const string Unsubscribed = "*3|$11|unsubscribe|$1|a|:0";
    private const string Message = "*3|$7|message|$1|a|$1|x";

    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("SUBSCRIBE a", "UNSUBSCRIBE a", $"{Message}|{Unsubscribed}")]
    [InlineData("SUBSCRIBE a", "UNSUBSCRIBE", $"{Message}|{Unsubscribed}")]
    [InlineData("PSUBSCRIBE a", "PUNSUBSCRIBE", "*4|$8|pmessage|$1|a|$1|a|$1|x|*3|$12|punsubscribe|$1|a|:0")]
    [InlineData("SUBSCRIBE a", "RESET", $"{Message}|+RESET")]
    [InlineData("HELLO 3|SUBSCRIBE a", "RESET", ">3|$7|message|$1|a|$1|x|+RESET")]
    [InlineData("SUBSCRIBE a", "MULTI|UNSUBSCRIBE a|EXEC", $"+OK|+QUEUED|{Message}|*1|{Unsubscribed}")]
    public void A_queued_message_precedes_the_end_of_its_subscription(string subscribe, string leave, string replies)
    {
        _server.Run(subscribe);

        // Unlike PUBLISH, a script does not hold up the parsing of the next requests.
        Assert.Equal($":1|{replies}", RepliesTo($"EVAL \"return redis.call('publish', 'a', 'x')\" 0|{leave}"));
    }

    [Fact]
    public void A_transaction_publishes_its_own_and_its_scripts_messages_in_order()
    {
        var subscriber = _server.Connect();
        subscriber.Ask("SUBSCRIBE", "a");
        static string Script(int message) => $"EVAL \"redis.call('publish', 'a', {message})\" 0";

        var replies = _server.Run($"MULTI|PUBLISH a 1|{Script(2)}|PUBLISH a 3|{Script(4)}|PUBLISH a 5|EXEC");

        Assert.EndsWith("*5|:1|$-1|:1|$-1|:1", replies, StringComparison.Ordinal);
        Assert.Equal("12345", string.Concat(Enumerable.Range(0, 5).Select(_ => subscriber.Read()[^1])));
    }

    [Fact]
    public void A_message_after_a_script_does_not_overtake_the_transactions_subscription()
    {
        var replies = RepliesTo("MULTI|EVAL \"return 7\" 0|SUBSCRIBE a|PUBLISH a x|EXEC|UNSUBSCRIBE");

        Assert.Contains("*3|:7|*3|$9|subscribe|$1|a|:1|:1", replies, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_lies_between_the_confirmations_of_a_pipeline()
    {
        PublishAfterEachChange();

        Assert.Equal($"{Subscribed}|+OK|{Message}|{Unsubscribed}", RepliesTo("SUBSCRIBE a|SELECT 0|UNSUBSCRIBE a"));
    }

    [Fact]
    public void A_blocking_command_does_not_let_a_message_overtake_the_confirmation()
    {
        PublishAfterEachChange();

        Assert.Equal(Subscribed, _server.Client.Say("SUBSCRIBE a\r\nBLPOP empty 0\r\n"));
        Assert.Equal(Message, _server.Client.Read());
    }

    [Fact]
    public void A_subscription_that_begins_and_ends_in_a_transaction_receives_nothing()
    {
        PublishAfterEachChange();

        Assert.Equal(
            $"+OK|+QUEUED|+QUEUED|*2|{Subscribed}|{Unsubscribed}",
            RepliesTo("MULTI|SUBSCRIBE a|UNSUBSCRIBE a|EXEC")
        );
    }

    [Fact]
    public void A_backlog_larger_than_one_write_arrives_whole_before_the_confirmation()
    {
        var text = new string('x', 1000);
        _server.Run("SUBSCRIBE a");

        // The connection cannot write while the loop is busy here, so the request finds all messages queued.
        _server.Loop.Run(() =>
        {
            _server.Client.Send("UNSUBSCRIBE", "a");
            for (var i = 0; i < 1000; i++)
                _server.Connections.Server.PubSub.Deliver("a", $"{i:000}{text}");
        });

        for (var i = 0; i < 1000; i++)
            Assert.Equal($"*3|$7|message|$1|a|$1003|{i:000}{text}", _server.Client.Read());
        Assert.Equal(Unsubscribed, _server.Client.Read());
    }

    /// <summary>Another node publishes as soon as it learns of a change, before the client has its confirmation.</summary>
    private void PublishAfterEachChange()
    {
        var pubSub = _server.Connections.Server.PubSub;
        pubSub.Others = () =>
        {
            pubSub.Deliver("a", "x");
            return [];
        };
    }

    /// <summary>Everything that arrives before the reply to a command that follows the pipeline.</summary>
    private string RepliesTo(string requests)
    {
        List<string> replies = [];
        var pipeline = $"{requests}|ECHO end|".Replace("|", "\r\n", StringComparison.Ordinal);
        for (var reply = _server.Client.Say(pipeline); reply != "$3|end"; reply = _server.Client.Read())
            replies.Add(reply);
        Assert.Equal("+PONG", _server.Client.Ask("PING"));
        return string.Join('|', replies);
    }
}
