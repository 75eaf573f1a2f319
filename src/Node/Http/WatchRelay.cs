using System.Net.Sockets;
using System.Text;

namespace Failover.Node.Http;

/// <summary>Serves watches on a node without data, by forwarding them to a data node. Thread-safe.</summary>
internal sealed class WatchRelay(INodeService node) : IDisposable
{
    /// <summary>Prevents a loop when a data node's announced address leads back here.</summary>
    private const string RelayedHeader = "Failover-Relayed";

    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    private readonly Lazy<HttpClient> _http = new(() =>
        new(
            new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                MaxResponseDrainSize = 0,
                RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
                SslOptions = CertificateCheck
                    .Of(Environment.GetEnvironmentVariable(CertificateCheck.VariableName))
                    .ForClient(),
            }
        )
        {
            Timeout = TimeSpan.FromSeconds(3),
        }
    );

    private readonly Dictionary<NodeId, Task> _losses = [];
    private volatile bool _isDisposed;

    /// <returns>False if no data node accepted the watch, and nothing was sent.</returns>
    public async Task<bool> TryForward(HttpContext context, CancellationToken ending)
    {
        if (context.Request.Headers.ContainsKey(RelayedHeader))
            return false;

        // A primary is up to date, and is the least likely to have just restarted without history.
        var formation = node.Current;
        foreach (
            var peer in formation
                .Nodes.Where(IsUsable)
                .OrderByDescending(n => formation.Partitions.Count(p => p.Primary == n.Node))
        )
        {
            using var response = await TryOpen(peer, context.Request, ending);
            if (response?.Headers.Contains(KeyStream.ResumableHeader) != true)
                continue;

            context.Response.Headers[KeyStream.ResumableHeader] = "true";
            EventStream.SetHeaders(context.Response);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(ending);
            var copying = response.Content.CopyToAsync(context.Response.Body, stop.Token);
            await Task.WhenAny(copying, LossOf(peer.Node));
            await stop.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        }
        return false;
    }

    public void Dispose()
    {
        _isDisposed = true;
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    private static bool IsUsable(NodeView peer) =>
        peer is { Http: not null, Reachability: "reachable", Replicas.IsEmpty: false };

    /// <summary>A frozen peer keeps its connections open. One check serves all watches relayed to it.</summary>
    private Task LossOf(NodeId peer)
    {
        lock (_losses)
            return _losses.GetValueOrDefault(peer) is { IsCompleted: false } pending
                ? pending
                : _losses[peer] = Check();

        async Task Check()
        {
            do await Task.Delay(CheckEvery);
            while (!_isDisposed && node.Current.Nodes.Any(n => n.Node == peer && IsUsable(n)));
        }
    }

    private async Task<HttpResponseMessage?> TryOpen(NodeView peer, HttpRequest original, CancellationToken ending)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            $"{peer.Http!.TrimEnd('/')}/events{original.QueryString}"
        );
        request.Headers.Add(RelayedHeader, "true");
        foreach (var name in (string[])["Authorization", KeyStream.PositionHeader])
            if (original.Headers.TryGetValue(name, out var value))
                request.Headers.TryAddWithoutValidation(name, value.ToString());
        try
        {
            return await _http.Value.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ending);
        }
        catch (Exception failed)
            when (failed is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
