using Failover.Redis.Server;

namespace Failover.Redis.Tests.Server;

public sealed class BrokenConnectionTests : IDisposable
{
    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Writes_that_were_read_execute_after_a_reply_has_failed_and_are_marked_as_abandoned()
    {
        var unsent = _server.Node.Unsent = System.Threading.Channels.Channel.CreateUnbounded<Action>();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));

        _server.Loop.Run(() =>
        {
            var link = new ResetLink(_server.Loop);
            var connection = new RedisConnection(_server.Connections.Server, link);
            _ = link.Run(connection);
            connection.Received("CLIENT SETNAME a\r\nCLIENT SETNAME b\r\nINCR n\r\n"u8);
        });
        var send = await unsent.Reader.ReadAsync(timeout.Token);
        _server.Node.Unsent = null;
        Assert.True(_server.Node.LastRequester?.HasLeft());
        send();

        Assert.Equal(":2", _server.Run("INCR n"));
    }

    [Fact]
    public async Task Reads_are_skipped_when_nobody_can_receive_their_replies()
    {
        var unsent = _server.Node.Unsent = System.Threading.Channels.Channel.CreateUnbounded<Action>();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));

        _server.Loop.Run(() =>
        {
            var connection = new RedisConnection(_server.Connections.Server, new ResetLink(_server.Loop));
            connection.Received("GET n\r\nCLIENT SETNAME a\r\nINCR n\r\n"u8);
            connection.Broken();
        });
        (await unsent.Reader.ReadAsync(timeout.Token))();

        Assert.Equal("$1|1", _server.Run("GET n"));
        Assert.Equal(1, _server.Node.LocalReads);
    }

    /// <summary>The socket of a client that has closed without reading.</summary>
    private sealed class ResetLink(ActorLoop loop) : IClientLink
    {
        private IClientProtocol? _protocol;

        public bool IsReading { get; set; }

        public Task Run(IClientProtocol protocol)
        {
            _protocol = protocol;
            return Task.CompletedTask;
        }

        public int Send(ReadOnlySpan<byte> bytes)
        {
            loop.Post(_protocol!.Broken);
            return 0;
        }

        public void Close() => IsReading = false;
    }
}
