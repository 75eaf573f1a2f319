using Failover.Redis.Server;

namespace Failover.Node.Tests.Redis;

public sealed class BrokenConnectionTests : IDisposable
{
    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Writes_that_were_read_execute_after_a_reply_has_failed_and_are_marked_as_abandoned()
    {
        var unsent = _server.Node.Unsent = System.Threading.Channels.Channel.CreateUnbounded<Action>();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));

        _server.Loop.Run(() =>
        {
            var link = new ResetLink(_server.Loop);
            var connection = new RedisConnection(_server.Connections.Server, link);
            _ = link.Run(connection);
            connection.Received("CLIENT SETNAME a\r\nCLIENT SETNAME b\r\nINCR n\r\n"u8);
        });
        var send = await unsent.Reader.ReadAsync(patience.Token);
        _server.Node.Unsent = null;
        Assert.True(_server.Node.LastRequester?.HasLeft());
        send();

        Assert.Equal(":2", _server.Run("INCR n"));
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
