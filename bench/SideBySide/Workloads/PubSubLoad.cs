using System.Net;
using System.Net.Sockets;
using System.Text;
using Failover.Fixtures;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>One publisher and many subscribers of a channel, all served by the calling thread.</summary>
internal sealed class PubSubLoad : IDisposable
{
    private static readonly string Message = new('m', 100);

    private readonly RedisConversation _publisher;
    private readonly List<TcpClient> _subscribers = [];

    public PubSubLoad(int port, int subscribers)
    {
        _publisher = RedisConversation.Open(new IPEndPoint(IPAddress.Loopback, port));
        while (_subscribers.Count < subscribers)
        {
            var subscriber = new TcpClient("127.0.0.1", port) { ReceiveTimeout = 20_000 };
            _subscribers.Add(subscriber);
            subscriber.GetStream().Write(RedisConversation.Encode(["SUBSCRIBE", "c"]));
        }

        Expect("*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n"u8);
    }

    /// <summary>Sends each pipeline once every subscriber has received the previous one.</summary>
    public async Task Publish(int pipelines, int depth)
    {
        var delivered = RedisConversation.Encode(Enumerable.Repeat<string[]>(["message", "c", Message], depth));
        for (var sent = 0; sent < pipelines; sent++)
        {
            await CommandTemplates.Send(Enumerable.Repeat<string[]>(["PUBLISH", "c", Message], depth), _publisher);
            Expect(delivered);
        }
    }

    public void Dispose()
    {
        _publisher.Dispose();
        _subscribers.ForEach(subscriber => subscriber.Dispose());
    }

    private void Expect(ReadOnlySpan<byte> expected)
    {
        var received = new byte[expected.Length];
        foreach (var subscriber in _subscribers)
        {
            subscriber.GetStream().ReadExactly(received);
            if (!expected.SequenceEqual(received))
                throw new InvalidOperationException($"a subscriber received {Encoding.Latin1.GetString(received)}");
        }
    }
}
