using System.Threading.Channels;

namespace Failover.Redis.Tests.Execution;

public sealed class BlockingTests : IDisposable
{
    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("BLPOP other q 0", "RPUSH q a b c")]
    [InlineData("BRPOP q 0", "LPUSH q a b c")]
    [InlineData("BLMOVE q done LEFT LEFT 0", "RPUSH q a b c")]
    [InlineData("BLMPOP 0 1 q LEFT", "RPUSH q a b c")]
    [InlineData("BZPOPMIN q 0", "ZADD q 1 a 2 b 3 c")]
    [InlineData("BZMPOP 0 1 q MAX", "ZADD q 3 a 2 b 1 c")]
    [InlineData(
        "XREADGROUP GROUP g me COUNT 1 BLOCK 0 STREAMS s >",
        "MULTI|XADD s * f a|XADD s * f b|XADD s * f c|EXEC"
    )]
    public void Clients_are_served_in_the_order_in_which_they_blocked(string pop, string push)
    {
        _server.Run("XGROUP CREATE s g 0 MKSTREAM");
        RedisConversation[] clients = [Blocked(pop, 1), Blocked(pop, 2), Blocked(pop, 3)];

        _server.Run(push);

        Assert.Equal(
            ["a", "b", "c"],
            clients.Select(client => client.Read().Split('|').Single(part => part is "a" or "b" or "c"))
        );
    }

    [Theory]
    [InlineData("streams")]
    [InlineData("block")]
    public void A_group_may_be_named_like_an_option(string group)
    {
        using var server = new TestServer(partitions: 4);
        var read = $"XREADGROUP GROUP {group} c BLOCK 1 STREAMS s >";

        Assert.Equal("*1|$1|s", server.Run($"COMMAND GETKEYS {read}"));
        Assert.Equal("+OK|*-1", server.Run($"XGROUP CREATE s {group} $ MKSTREAM|{read}"));
    }

    [Fact]
    public void A_later_client_does_not_overtake_a_blocked_one()
    {
        var first = Blocked("BLPOP q 0", 1);

        Assert.Equal(":1|*-1", _server.Run("RPUSH q a|BLPOP q 0.01"));
        Assert.Equal("*2|$1|q|$1|a", first.Read());
    }

    [Fact]
    public void A_client_that_has_timed_out_or_disconnected_takes_nothing()
    {
        Assert.Equal("*-1", _server.Run("BLPOP q 0.001"));
        var (gone, next) = (Blocked("BLPOP q 0\r\nSET after 1", 1), Blocked("BLPOP q 0", 2));
        gone.Dispose();
        AwaitBlocked(1);

        _server.Run("RPUSH q a b");

        Assert.Equal("*2|$1|q|$1|a", next.Read());
        Assert.Equal(":1|:0", _server.Run("LLEN q|EXISTS after"));
    }

    [Fact]
    public async Task A_pop_that_waits_for_a_primary_takes_nothing_after_its_client_has_left()
    {
        _server.Run("RPUSH q a");
        var unsent = _server.Node.Unsent = Channel.CreateUnbounded<Action>();
        var gone = _server.Connect();
        var id = gone.Ask("CLIENT", "ID")[1..];
        gone.Send("BLPOP", "q", "0");
        var send = await unsent.Reader.ReadAsync();
        _server.Node.Unsent = null;

        Assert.Equal(":1", _server.Run($"CLIENT KILL ID {id}"));
        send();

        Assert.Equal(":1", _server.Run("RPUSHX q b|LPOP q|LLEN q").Split('|')[^1]);
    }

    [Theory]
    [InlineData("LPOP q")]
    [InlineData("BRPOP q 0")]
    [InlineData("LMPOP 1 q LEFT")]
    [InlineData("LMOVE q done LEFT LEFT")]
    [InlineData("ZPOPMIN z")]
    [InlineData("SPOP set")]
    [InlineData("GETDEL text")]
    [InlineData("XREADGROUP GROUP g me STREAMS s >")]
    public void An_abandoned_request_consumes_nothing_and_keeps_its_other_writes(string pop)
    {
        _server.Run("RPUSH q a|ZADD z 1 a|SADD set a|SET text a|XGROUP CREATE s g 0 MKSTREAM|XADD s * f a");
        _server.Node.Primaries!.AreClientsGone = true;

        Assert.Equal(
            ":1|-ERR the command was not executed: the client closed the connection while it waited|:2",
            _server.Run($"INCR n|{pop}|INCR n")
        );
        Assert.Equal(":4|*0", _server.Run("EXISTS q z set text|XPENDING s g - + 1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_router_learns_when_the_client_of_a_pop_disconnects(bool isStarting)
    {
        _server.Node.IsStarting = isStarting;
        var unsent = _server.Node.Unsent = Channel.CreateUnbounded<Action>();
        var client = _server.Connect();
        client.Send("LPOP", "q");
        await unsent.Reader.ReadAsync();
        var disconnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watch = _server.Node.LastRequester!.Disconnected.Register(disconnected.SetResult);
        Assert.False(disconnected.Task.IsCompleted);

        client.Dispose();

        await disconnected.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public void Earlier_replies_arrive_while_a_command_blocks_and_later_requests_wait()
    {
        var client = _server.Connect();

        Assert.Equal(":1", client.Say("INCR n\r\nBLPOP q 0\r\nINCR n\r\n"));
        AwaitBlocked(1);
        Assert.Equal("$1|1|:1", _server.Run("GET n|RPUSH q a"));
        Assert.Equal(["*2|$1|q|$1|a", ":2"], [client.Read(), client.Read()]);
    }

    [Fact]
    public void Every_reader_of_a_stream_gets_the_entry_after_the_last_one_it_saw()
    {
        _server.Run("XADD s 1 f old");
        RedisConversation[] readers =
        [
            Blocked("XREAD BLOCK 0 STREAMS s $", 1),
            Blocked("XREAD BLOCK 0 STREAMS s 1", 2),
        ];

        _server.Run("XADD s 2 f new");

        Assert.All(readers, reader => Assert.Equal("*1|*2|$1|s|*1|*2|$3|2-0|*2|$1|f|$3|new", reader.Read()));
    }

    [Theory]
    [InlineData("XGROUP DESTROY s g")]
    [InlineData("DEL s")]
    public void A_reader_whose_group_is_gone_gets_an_error(string request)
    {
        _server.Run("XGROUP CREATE s g 0 MKSTREAM");
        var reader = Blocked("XREADGROUP GROUP g me BLOCK 0 STREAMS s >", 1);

        _server.Run(request);

        Assert.StartsWith("-NOGROUP", reader.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_of_another_type_wakes_nobody_and_a_renamed_list_does()
    {
        var client = Blocked("BLPOP q 0", 1);

        _server.Run("SET q text|RPUSH other a|RENAME other q");

        Assert.Equal("*2|$1|q|$1|a", client.Read());
    }

    private RedisConversation Blocked(string request, int total)
    {
        var client = _server.Connect();
        Assert.Equal("+PONG", client.Say($"PING\r\n{request}\r\n"));
        AwaitBlocked(total);
        return client;
    }

    private void AwaitBlocked(int clients) =>
        Assert.True(
            SpinWait.SpinUntil(
                () => _server.Run("INFO clients").Contains($"blocked_clients:{clients}", StringComparison.Ordinal),
                TimeSpan.FromSeconds(20)
            )
        );
}
