using System.Collections.Concurrent;
using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text.Json;

namespace Failover.Client.Api;

/// <summary>Streams the events of all nodes, and reconnects to any node that disconnects.</summary>
internal static class EventStream
{
    private static readonly TimeSpan ReconnectAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns when it is cancelled.</summary>
    /// <param name="write">Called with a line for each event, from one thread at a time.</param>
    /// <param name="only">The kind of events to report; null for all.</param>
    /// <exception cref="IOException"><paramref name="write"/> could not write a line.</exception>
    /// <exception cref="CommandException">Every reachable node rejects the token.</exception>
    public static async Task FollowAsync(
        FormationClient client,
        Action<string> write,
        CancellationToken cancel,
        string? only = null
    )
    {
        var writing = new Lock();
        Exception? failure = null;
        ConcurrentDictionary<Uri, bool> isRefusedBy = [];
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await Task.WhenAll(client.Endpoints.Select(FollowAsync));
        if (failure is not null)
            throw failure;

        async Task FollowAsync(Uri endpoint)
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await using var body = await client.OpenAsync(endpoint, "/events", stop.Token);
                    isRefusedBy.TryRemove(endpoint, out _);
                    await foreach (var item in SseParser.Create(body).EnumerateAsync(stop.Token))
                        if ((only is null || only == item.EventType) && !TryWrite(Line(item)))
                            await stop.CancelAsync();
                }
                catch (Exception e)
                    when (e is HttpRequestException or SocketException or IOException or OperationCanceledException)
                {
                    // While tokens are being rotated, one node may refuse what another accepts.
                    isRefusedBy[endpoint] =
                        e
                            is HttpRequestException
                            {
                                StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                            };
                    if (
                        !stop.IsCancellationRequested
                        && isRefusedBy.Count == client.Endpoints.Count
                        && isRefusedBy.Values.Contains(true)
                    )
                    {
                        failure = new CommandException("the nodes refuse the token; set FAILOVER_TOKEN to a valid one");
                        await stop.CancelAsync();
                    }
                }

                await Task.Delay(ReconnectAfter, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        bool TryWrite(string line)
        {
            try
            {
                lock (writing)
                    write(line);
                return true;
            }
            catch (IOException e)
            {
                failure = e;
                return false;
            }
        }
    }

    private static string Line(SseItem<string> item)
    {
        var happened = JsonSerializer.Deserialize(item.Data, DocumentsContext.Default.EventDocument)!;
        return $"{happened.Time.ToLocalTime():HH:mm:ss.fff}  {happened.Node, -10} {item.EventType, -10} {happened.Message ?? item.Data}";
    }
}
