using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using Failover.Client.Api;

namespace Failover.Node.Sites;

/// <summary>A thread-safe HTTP client for the other site. Any node will do, but only a partition's primary serves its log.</summary>
internal sealed class OtherSite : IDisposable
{
    private readonly HttpClient _http;
    private readonly TimeSpan _timeout;

    /// <summary>The node that responded last comes first.</summary>
    private volatile Uri[] _nodes;

    /// <exception cref="SettingsException">The file that <c>FAILOVER_CA</c> names cannot be used.</exception>
    public OtherSite(SiteSettings settings)
    {
        _nodes = [.. settings.Follow];
        _timeout = settings.Options.PollInterval;
        _http = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectTimeout = _timeout,
                UseProxy = false,
                AllowAutoRedirect = false,
                RequestHeaderEncodingSelector = (_, _) => System.Text.Encoding.UTF8,
                SslOptions = Authorities().ForClient(),
            }
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (settings.AuthToken.Length > 0)
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", settings.AuthToken);
    }

    /// <summary>Fetches the other site's status. With a request, it also asks for a lease grant.</summary>
    /// <exception cref="HttpRequestException">No node returned a valid response.</exception>
    public async Task<SiteDocument> Ask(GrantRequest? request)
    {
        var document = await Try(
            request is null
                ? () => new HttpRequestMessage(HttpMethod.Get, "/site")
                : () =>
                    new HttpRequestMessage(HttpMethod.Post, "/site/grant")
                    {
                        Content = JsonContent.Create(request, SiteDocuments.Default.GrantRequest),
                    },
            async (response, cancellation) =>
                await response.Content.ReadFromJsonAsync(SiteDocuments.Default.SiteDocument, cancellation),
            HttpCompletionOption.ResponseContentRead,
            CancellationToken.None
        );
        _nodes = [.. _nodes.Union(document!.Nodes.Select(node => new Uri(node)))];
        return document;
    }

    /// <summary>Opens a stream from a partition's primary.</summary>
    /// <param name="timeout">The time until the stream begins; null uses the normal request timeout.</param>
    /// <returns>Null if the primary's log does not continue from the requested position.</returns>
    /// <exception cref="HttpRequestException">No node is the partition's primary.</exception>
    public Task<Stream?> Open(string path, CancellationToken cancellation, TimeSpan? timeout = null) =>
        Try(
            () => new HttpRequestMessage(HttpMethod.Get, path),
            async (response, _) =>
            {
                if (response.StatusCode == HttpStatusCode.Gone)
                    return null;
                LogStream.CheckFormat(response.Headers);
                return await response.Content.ReadAsStreamAsync(cancellation);
            },
            HttpCompletionOption.ResponseHeadersRead,
            cancellation,
            timeout
        );

    public void Dispose() => _http.Dispose();

    private static CertificateCheck Authorities()
    {
        try
        {
            return CertificateCheck.Of(Environment.GetEnvironmentVariable(CertificateCheck.VariableName));
        }
        catch (IOException unusable)
        {
            throw new SettingsException($"{CertificateCheck.VariableName}: {unusable.Message}");
        }
    }

    private async Task<T> Try<T>(
        Func<HttpRequestMessage> request,
        Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        HttpCompletionOption completion,
        CancellationToken cancellation,
        TimeSpan? limit = null
    )
    {
        var failures = new List<string>();
        foreach (var node in _nodes)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(limit ?? _timeout);
            try
            {
                var message = request();
                // Behind a load balancer, another connection may lead to the primary.
                message.Headers.ConnectionClose = completion == HttpCompletionOption.ResponseHeadersRead;
                message.RequestUri = new Uri($"{node.AbsoluteUri.TrimEnd('/')}{message.RequestUri}");
                var response = await _http.SendAsync(message, completion, timeout.Token);
                if (response.IsSuccessStatusCode || response.StatusCode == HttpStatusCode.Gone)
                {
                    var answer = await read(response, timeout.Token);
                    if (completion == HttpCompletionOption.ResponseContentRead && _nodes[0] != node)
                        _nodes = [node, .. _nodes.Where(n => n != node)];
                    return answer;
                }

                failures.Add($"{node.Authority} returned HTTP {(int)response.StatusCode}");
                response.Dispose();
            }
            // .NET throws SocketException if the connection is lost right after it was established.
            catch (Exception failed) when (failed is HttpRequestException or SocketException)
            {
                failures.Add($"{node.Authority}: {RequestFailure.Reason(failed)}");
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                failures.Add($"{node.Authority} is not responding");
            }
        }

        throw new HttpRequestException(string.Join(", ", failures));
    }
}
