using System.Text;
using Failover.Redis.Server;

namespace Failover.Redis.Tests.Server;

/// <summary>The order of execution and replies, when several clients are ready in one turn of the event loop.</summary>
public sealed class ReplyBurstTests : IDisposable
{
    private readonly TestServer _server = new();

    [Fact]
    public async Task Short_replies_leave_after_all_ready_reads_have_executed() =>
        Assert.Equal([3, 3, 3], await ExecutedAtEachReply("v"));

    [Fact]
    public async Task A_long_reply_leaves_at_once() =>
        Assert.Equal([1, 2, 3], await ExecutedAtEachReply(new string('v', 4096)));

    public void Dispose() => _server.Dispose();

    /// <summary>Three clients each send a <c>GET</c> and close their side.</summary>
    private async Task<List<long>> ExecutedAtEachReply(string value)
    {
        _server.Run($"SET k {value}");
        var server = _server.Connections.Server;
        Link[] links = [new(server.Clients), new(server.Clients), new(server.Clients)];
        var closed = new List<Task>();

        _server.Loop.Run(() =>
        {
            foreach (var link in links)
            {
                var connection = new RedisConnection(server, link);
                closed.Add(link.Run(connection));
                connection.Received("GET k\r\n"u8);
                connection.Received([]);
            }
        });

        await Task.WhenAll(closed).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.All(links, link => Assert.Equal($"${value.Length}\r\n{value}\r\n", link.Sent));
        return [.. links.Select(link => link.ExecutedAtReply)];
    }

    private sealed class Link(ClientRegistry clients) : IClientLink
    {
        private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsReading { get; set; }
        public string Sent { get; private set; } = "";
        public long ExecutedAtReply { get; private set; }

        public Task Run(IClientProtocol protocol) => _closed.Task;

        public int Send(ReadOnlySpan<byte> bytes)
        {
            (Sent, ExecutedAtReply) = (Sent + Encoding.ASCII.GetString(bytes), clients.Requests);
            return bytes.Length;
        }

        public void Close() => _closed.SetResult();
    }
}
