using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Failover.Node.Redis;

/// <summary>Clients that speak the Redis protocol (<c>failover.redis</c>): requests come in, answers go out in their order.</summary>
/// <remarks>
/// Requests that arrive together are carried out together where nobody can tell the difference: reads, and writes of different
/// keys.
/// </remarks>
internal sealed class RedisConnections(RedisCommands commands, NodeSettings settings)
{
    /// <summary>Serves one client until it leaves, or the node stops.</summary>
    public async Task Serve(ConnectionContext connection)
    {
        var (input, output) = (connection.Transport.Input, connection.Transport.Output);
        var stop = connection
            .Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>()
            .ConnectionClosedRequested;
        using var stopping = stop.Register(input.CancelPendingRead);
        var client = new RedisClient
        {
            Parser = new RequestParser(settings.Http.BodyBytes),
            IsKnown = settings.Http.AuthToken.Length == 0,
            Left = connection.ConnectionClosed,
            Wake = input.CancelPendingRead,
        };
        var underWay = new UnderWay(output, client);
        commands.Enter(client);
        try
        {
            while (!client.IsLeaving)
            {
                var read = await input.ReadAsync(client.Left);
                if (stop.IsCancellationRequested)
                    break;
                var rest = read.Buffer;
                while (!client.IsLeaving && Take(ref rest, client, underWay) is { } request)
                {
                    if (request.Length == 0)
                        continue;
                    client.Requests++;
                    var kind = PlainCommands.KindOf(request, client);
                    if (!underWay.MayJoin(kind, request))
                        await underWay.Answer();
                    underWay.Add(kind, request, commands.Run(request, client));
                }

                input.AdvanceTo(rest.Start, rest.End);
                await underWay.Answer();
                foreach (var news in client.TakeNews())
                    news.WriteTo(output, client.SpeaksResp3);
                await output.FlushAsync(client.Left);
                client.IsLeaving |= read.IsCompleted;
            }
        }
        catch (Exception left) when (left is OperationCanceledException or ConnectionResetException)
        {
            // Without a word, as most clients do.
        }
        finally
        {
            commands.Leave(client);
        }
    }

    /// <returns>Null if the next request is not complete yet, or if what comes is none: the client is told, and has to leave.</returns>
    private static byte[][]? Take(ref ReadOnlySequence<byte> rest, RedisClient client, UnderWay underWay)
    {
        try
        {
            return client.Parser.TryTake(ref rest, client.IsKnown);
        }
        catch (FormatException wrong)
        {
            client.IsLeaving = true;
            underWay.Add(RequestKind.Other, [], Task.FromResult(Reply.Error($"ERR Protocol error: {wrong.Message}")));
            return null;
        }
    }

    /// <summary>The requests that are not answered yet.</summary>
    private sealed class UnderWay(PipeWriter output, RedisClient client)
    {
        /// <summary>So many answers are held in memory, however many requests a client sends before it reads.</summary>
        private const int AtOnce = 128;
        private const int FlushAt = 64 * 1024;

        private readonly List<Task<Reply>> _answers = [];
        private readonly HashSet<string> _written = [];
        private RequestKind _kind;

        public bool MayJoin(RequestKind kind, byte[][] request) =>
            _answers.Count == 0
            || (
                _answers.Count < AtOnce
                && kind == _kind
                && (kind == RequestKind.Read || (kind == RequestKind.Write && !_written.Contains(KeyOf(request))))
            );

        public void Add(RequestKind kind, byte[][] request, Task<Reply> answer)
        {
            _kind = kind;
            _answers.Add(answer);
            if (kind == RequestKind.Write)
                _written.Add(KeyOf(request));
        }

        public async Task Answer()
        {
            foreach (var answer in _answers)
            {
                (await answer).WriteTo(output, client.SpeaksResp3);
                if (output.UnflushedBytes > FlushAt)
                    await output.FlushAsync();
            }

            _answers.Clear();
            _written.Clear();
        }

        private static string KeyOf(byte[][] request) => Encoding.UTF8.GetString(request[1]);
    }
}

internal enum RequestKind
{
    Other,

    /// <summary>Reads one key.</summary>
    Read,

    /// <summary>Sets one key, whatever it was.</summary>
    Write,
}
