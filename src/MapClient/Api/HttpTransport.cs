using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;

namespace Failover.Client.Api;

/// <summary>Identifies one write, so that a node can deduplicate its retries.</summary>
internal sealed record Stamp(string Client, string Request, string? Since, bool IsRepeated = false);

internal sealed record Attempt(ApiResponse? Answer, string? Failure, bool MayHaveHappened, string? Primary = null);

/// <summary>Owns the connections and the token, and makes single attempts. It never retries. Thread-safe.</summary>
/// <param name="token">If it was read from a file, it may have a byte-order mark and a line ending.</param>
/// <param name="positions">Receives the log position in each response.</param>
internal sealed class HttpTransport(
    HttpMessageHandler handler,
    string? token,
    KnownPositions positions,
    TimeProvider time
) : IDisposable
{
    private const string FormationHeader = "Failover-Formation";

    private readonly HttpClient _http = new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly AuthenticationHeaderValue? _authorization = token is null
        ? null
        : new("Bearer", token.Trim('\uFEFF', '\r', '\n'));

    /// <summary>Empty if it has none.</summary>
    public string Token => _authorization?.Parameter ?? "";

    /// <summary>With the path below which a program serves its node, if there is one.</summary>
    public static string Name(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/');

    /// <summary>A request with the token and without a deadline.</summary>
    public HttpRequestMessage Message(HttpMethod method, Uri endpoint, string path)
    {
        // The path is encoded already. Left alone, the library would take the key ".." for a way up, even when it is escaped.
        var target = new Uri(
            Name(endpoint) + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        return new(method, target) { Headers = { Authorization = _authorization } };
    }

    public HttpRequestMessage Message(ApiRequest request, Uri endpoint, Stamp? stamp, TimeSpan limit)
    {
        var message = Message(request.Method, endpoint, request.Path);
        // The node gives up a little before we do, so that it can still say why.
        message.Headers.Add("Failover-Timeout-Ms", $"{Math.Max(1, (long)(limit.TotalMilliseconds * 0.95) - 20)}");
        if (stamp is not null)
        {
            message.Headers.Add("Failover-Client", stamp.Client);
            message.Headers.Add("Failover-Request", stamp.Request);
            if (stamp.Since is not null)
                message.Headers.Add("Failover-Since", stamp.Since);
        }

        if (request.IfVersion is 0)
            message.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        else if (request.IfVersion is { } version)
            message.Headers.IfMatch.Add(new EntityTagHeaderValue($"\"{version}\""));
        if (request.Json is { } json)
            message.Content = new StringContent(json, Encoding.UTF8, "application/json");

        // A node closes the connection on a body that is too large, and its 413 would be lost while the body is still being sent.
        if (request.Json is { Length: > 1 << 20 })
            message.Headers.ExpectContinue = true;
        return message;
    }

    /// <param name="route">If set, only an answer from its node counts.</param>
    public async Task<Attempt> TryAsync(
        HttpRequestMessage message,
        Route? route,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        message.Headers.Add("Failover-Position-Scope", "partition");
        if (route is not null)
            message.Headers.Add(FormationHeader, route.Formation);
        using var maxWait = new CancellationTokenSource(limit, time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel, maxWait.Token);
        try
        {
            using var response = await _http.SendAsync(message, timeout.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);
            if (route is not null && !ComesFrom(response, route))
                return new(null, $"it is not {route.Node} of this formation", true);
            if (HeaderOf(response, "Failover-Position") is { } position)
                positions.Learn(position);
            var answer = new ApiResponse((int)response.StatusCode, message.RequestUri!, body);
            return new(answer, null, true, HeaderOf(response, "Failover-Primary"));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // If our patience was not what ended it, there was no connection in time, and nothing was sent.
            return new(null, "timed out", maxWait.IsCancellationRequested);
        }
        catch (HttpRequestException e)
        {
            var isSent =
                e.HttpRequestError
                is not (
                    HttpRequestError.ConnectionError
                    or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError
                );
            // So a server that expects TLS takes leave.
            var isPlain = e.HttpRequestError == HttpRequestError.ResponseEnded && message.RequestUri!.Scheme == "http";
            return new(
                null,
                isPlain
                    ? "no response; if the node uses TLS, its address must start with https"
                    : RequestFailure.Reason(e),
                isSent
            );
        }
        catch (SocketException e)
        {
            // So .NET says that the connection was lost as soon as it was made.
            return new(null, e.Message, false);
        }
        finally
        {
            message.Dispose();
        }
    }

    /// <summary>An attempt that no caller waits for. It never throws.</summary>
    public async Task<ApiResponse?> InBackground(HttpRequestMessage message, Route? route, TimeSpan limit)
    {
        // The client may be disposed meanwhile, and the application's own handler may throw anything.
        var attempt = TryAsync(message, route, limit, CancellationToken.None);
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return attempt.IsCompletedSuccessfully ? (await attempt.ConfigureAwait(false)).Answer : null;
    }

    public async Task<HttpResponseMessage> OpenEventsAsync(
        Uri endpoint,
        string path,
        string? lastEventId,
        CancellationToken cancel
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Name(endpoint) + path);
        request.Headers.Authorization = _authorization;
        // After a refusal, a load balancer can choose another node only for a new connection.
        request.Headers.ConnectionClose = true;
        if (lastEventId is not null)
            request.Headers.Add("Last-Event-ID", lastEventId);
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel).ConfigureAwait(false);
    }

    public void Dispose() => _http.Dispose();

    private static bool ComesFrom(HttpResponseMessage response, Route route) =>
        HeaderOf(response, FormationHeader) == route.Formation && HeaderOf(response, "Failover-Node") == route.Node;

    private static string? HeaderOf(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.First() : null;
}
