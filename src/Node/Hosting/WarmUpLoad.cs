using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Failover.Node.Hosting;

/// <summary>Typical requests for one node of a <see cref="WarmUpFormation"/>.</summary>
/// <remarks>It writes to sockets directly, because a client library would compete with the node for the JIT compiler.</remarks>
internal sealed class WarmUpLoad(string token, WarmUpProgress progress)
{
    private const int Connections = 2;
    private const int Keys = 1000;

    private static readonly string Value = new('v', 100);

    /// <summary>Sends requests until the warm-up is complete or stopped.</summary>
    public Task Run(int httpPort, int redisPort, CancellationToken stop)
    {
        var body = $$"""{"value":"{{Value}}"}""";
        var headers = $"HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n";
        var http = ForEachKey(key =>
            [
                $"PUT /kv-store/v1/kv/{key} {headers}Content-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}",
                $"GET /kv-store/v1/kv/{key} {headers}\r\n",
            ]
        );
        var redis = ForEachKey(key =>
            [
                Resp("SET", $"s{key}", Value),
                Resp("GET", $"s{key}"),
                Resp("HSET", $"h{key}", "f", Value),
                Resp("EXPIRE", $"h{key}", "600"),
            ]
        );
        redis.Insert(0, Encoding.ASCII.GetBytes(Resp("AUTH", token)));

        List<Task> clients = [];
        for (var i = 0; i < Connections; i++)
        {
            clients.Add(Repeat(httpPort, http, reply => reply.StartsWith("HTTP/1.1 2"u8), stop));
            clients.Add(Repeat(redisPort, redis, reply => reply[0] != '-', stop));
        }

        return Task.WhenAll(clients);
    }

    private static List<byte[]> ForEachKey(Func<int, string[]> requests) =>
        [.. Enumerable.Range(0, Keys).SelectMany(requests).Select(request => Encoding.ASCII.GetBytes(request))];

    private static string Resp(params string[] words) =>
        $"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}";

    /// <summary>A reply is small enough for one read. Anything unexpected leads to a new connection.</summary>
    private async Task Repeat(
        int port,
        List<byte[]> requests,
        Func<ReadOnlySpan<byte>, bool> isSuccess,
        CancellationToken stop
    )
    {
        var reply = new byte[4096];
        try
        {
            for (; !progress.IsComplete; await Task.Delay(100, stop))
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
                {
                    NoDelay = true,
                };
                await socket.ConnectAsync(IPAddress.Loopback, port, stop);
                for (var i = 0; !progress.IsComplete; i = (i + 1) % requests.Count)
                {
                    await socket.SendAsync(requests[i], stop);
                    var length = await socket.ReceiveAsync(reply, stop);
                    if (length == 0 || !isSuccess(reply.AsSpan(0, length)))
                        break;
                    progress.Count();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The time limit has passed, or the process is stopping.
        }
    }
}
