using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Failover.Node;

namespace Failover.Client.Api;

/// <summary>Sends a request to whichever node answers it. Any thread may use it.</summary>
/// <remarks>
/// Any node will do, since nodes route to the primary themselves. One that is gone, silent or answers 503 or 429 is left for the next
/// one until the time is up: a caller sees a failover as a delay.
/// </remarks>
internal sealed partial class FormationClient : IDisposable
{
    /// <summary>After all nodes were asked; doubles with each round. Their <c>Retry-After</c> is a second, and a failover takes less.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private readonly FailoverClientOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly AuthenticationHeaderValue? _authorization;
    private readonly KnownPositions _positions = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile Uri[] _endpoints;

    public FormationClient(IEnumerable<Uri> endpoints, FailoverClientOptions? options = null, TimeProvider? time = null)
    {
        _endpoints = [.. endpoints.Distinct()];
        _options = options ?? new FailoverClientOptions();
        _time = time ?? TimeProvider.System;
        _http = new HttpClient(_options.Handler ?? Handler()) { Timeout = Timeout.InfiniteTimeSpan };
        // One that was read from a file may have a byte-order mark and the end of its line.
        if (_options.Token?.Trim('\uFEFF', '\r', '\n') is { } token)
            _authorization = new AuthenticationHeaderValue("Bearer", token);
        var requiresTls = _endpoints.Any(endpoint => endpoint.Scheme == Uri.UriSchemeHttps);
        _sweep = new(ReachesPrimaryAsync);
        Routes = _options.RouteByKey ? new(FetchRoutesAsync, ProbeAsync, requiresTls, _time) : null;
    }

    public IReadOnlyList<Uri> Endpoints => _endpoints;

    /// <summary>Ends the open event streams, which outlive their <see cref="HttpClient"/>.</summary>
    public CancellationToken Disposed => _disposed.Token;

    /// <summary>The usual way to send requests.</summary>
    public static SocketsHttpHandler Handler() =>
        new()
        {
            // On a busy machine the first TLS connection of two young processes takes more than a second.
            ConnectTimeout = TimeSpan.FromSeconds(3),
            UseProxy = false,
            AllowAutoRedirect = false,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        };

    /// <returns>Null if the text is no address.</returns>
    public static Uri? AddressOf(string text) =>
        Uri.TryCreate(
            text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text,
            UriKind.Absolute,
            out var uri
        ) && uri.Scheme is "http" or "https"
            ? uri
            : null;

    /// <summary>Empty if it has none.</summary>
    public string Token => _authorization?.Parameter ?? "";

    /// <summary>Adds nodes learned from an answer, so that the formation stays reachable when the given ones are gone.</summary>
    public void Learn(IEnumerable<Uri> endpoints) => _endpoints = [.. _endpoints.Union(endpoints)];

    /// <summary>Makes later requests go to this node first.</summary>
    public void Prefer(Uri endpoint)
    {
        if (_endpoints[0] != endpoint)
            _endpoints = [endpoint, .. _endpoints.Where(other => other != endpoint)];
    }

    /// <summary>The first answer that is not 503 or 429, or the last such when nothing better came in time.</summary>
    /// <exception cref="MapException">No node answered; or whatever <see cref="FailoverClientOptions.Failure"/> makes of it.</exception>
    public async Task<ApiResponse> SendAsync(ApiRequest request, CancellationToken cancel)
    {
        var start = _time.GetTimestamp();
        // Every answer says how far the log has come, and this one costs little.
        if (request.Session is not null && _positions.IsEmpty)
            await SendAsync(new(HttpMethod.Get, "/liveness"), cancel).ConfigureAwait(false);
        // Of many partitions, an answer describes only its key's.
        if (
            request is { Session: not null, Key: { Length: > 0 } key }
            && !_positions.IsEmpty
            && _positions.Of(request.Slot) is null
        )
            await SendAsync(
                    new(HttpMethod.Head, ApiRequest.PathOf(key) + "?consistency=stale")
                    {
                        Key = key,
                        IsIdempotent = true,
                    },
                    cancel
                )
                .ConfigureAwait(false);
        var stamp = StampOf(request);
        var failures = new Dictionary<Uri, string>();
        ApiResponse? unavailable = null;
        var (isUncertain, isInFlight, pause) = (false, false, MinPause);
        // Nodes that refuse at once are asked many times.
        for (var round = 0; ; round++)
        {
            var (isReached, haveAllStalled) = (false, true);
            var targets = TargetsOf(request);
            foreach (var (endpoint, route) in targets)
            {
                var left = _options.Timeout - _time.GetElapsedTime(start);
                if (left <= TimeSpan.Zero)
                    return unavailable is null
                        ? throw NobodyAnswers(failures)
                        : unavailable with
                        {
                            IsUncertain = isUncertain,
                        };
                var (limit, sentAt) = (LimitOf(request, targets.Length, round, left), _time.GetTimestamp());
                var attempt = await TryAsync(request, (endpoint, route), stamp, limit, cancel).ConfigureAwait(false);
                isReached |= attempt.MayHaveHappened;
                // An isolated node responds with 503 shortly before the limit.
                haveAllStalled &= route is not null || _time.GetElapsedTime(sentAt) > _options.AttemptTimeout / 2;
                if (attempt.Answer is { } answer && !IsPassing(answer, request))
                {
                    if (route is null)
                        Prefer(endpoint);
                    if (
                        stamp is not { IsRepeated: false }
                        || answer is not { Status: 409, Problem.Reason: "session-expired" }
                    )
                        return stamp is not null && LeavesOutcomeOpen(answer, isUncertain, isInFlight)
                            ? answer with
                            {
                                IsUncertain = true,
                            }
                            : answer;
                    // So many others have written since this client last heard of the log that the write may be a forgotten one. But
                    // it was sent once, so it is a new one.
                    stamp = StampOf(request);
                    unavailable = answer;
                    continue;
                }

                unavailable = attempt.Answer ?? unavailable;
                // The last attempt may have had no time left to find out why it fails.
                if (_time.GetElapsedTime(start) < _options.Timeout - MinPause || !failures.ContainsKey(endpoint))
                    failures[endpoint] = attempt.Failure ?? "";
                isUncertain |= attempt.MayHaveHappened && attempt.Answer?.Problem?.Reason is null or "no-primary";
                isInFlight |= attempt.MayHaveHappened && attempt.Answer?.Problem is null;
                // A retry that knows no position says that the request may be of any age.
                if (attempt.MayHaveHappened && stamp is not null)
                    stamp = stamp with { Since = stamp.Since ?? "0:0", IsRepeated = true };
                if (attempt is { MayHaveHappened: true, Answer: null } && !request.IsRepeatable)
                    throw _options.Failure(
                        $"{Name(endpoint)} did not respond ({attempt.Failure}): the operation may or may not have happened; see `failover status`"
                    );
            }

            if (!isReached && !_options.AwaitsNodes)
                throw NobodyAnswers(failures);
            var sweeps =
                ExpectsBalancer
                && haveAllStalled
                && _options.Timeout - _time.GetElapsedTime(start) > _options.AttemptTimeout;
            await (sweeps ? SweepAsync(cancel) : Task.Delay(pause, _time, cancel)).ConfigureAwait(false);
            pause = pause < MaxPause ? pause * 2 : pause;
        }
    }

    /// <summary>Asks one particular node, once.</summary>
    /// <returns>Null when it did not answer in time.</returns>
    public async Task<ApiResponse?> AskAsync(Uri endpoint, string path, TimeSpan limit, CancellationToken cancel) =>
        (
            await TryAsync(Message(new(HttpMethod.Get, path), endpoint, null, limit), null, limit, cancel)
                .ConfigureAwait(false)
        ).Answer;

    /// <summary>The body of an answer that does not end.</summary>
    public async Task<Stream> OpenAsync(Uri endpoint, string path, CancellationToken cancel)
    {
        var response = await OpenEventsAsync(endpoint, path, null, cancel).ConfigureAwait(false);
        using var refused = response.IsSuccessStatusCode ? null : response;
        return await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Requests an event stream, and returns as soon as the headers arrive.</summary>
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

    public void Dispose()
    {
        _disposed.Cancel();
        _http.Dispose();
    }

    /// <param name="route">If set, only an answer from its node counts.</param>
    private async Task<Attempt> TryAsync(
        HttpRequestMessage message,
        Route? route,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        message.Headers.Add("Failover-Position-Scope", "partition");
        if (route is not null)
            message.Headers.Add(FormationHeader, route.Formation);
        using var maxWait = new CancellationTokenSource(limit, _time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel, maxWait.Token);
        try
        {
            using var response = await _http.SendAsync(message, timeout.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);
            if (route is not null && !ComesFrom(response, route))
                return new(null, $"it is not {route.Node} of this formation", true);
            if (HeaderOf(response, "Failover-Position") is { } position)
                _positions.Learn(position);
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

    /// <summary>Whether another node, or the same one a moment later, may do better.</summary>
    public static bool IsPassing(ApiResponse answer, ApiRequest request) =>
        // So a proxy says that it has lost its node.
        answer.Status
            is 429
                or 503
        || (answer.Status is 502 or 504 && request.IsRepeatable);

    /// <summary>Whether an error that means "nothing happened" holds only for the last attempt of a write.</summary>
    /// <param name="isUncertain">An earlier attempt may have been applied. A node checks tokens and limits before it deduplicates.</param>
    /// <param name="isInFlight">No node has answered an earlier attempt, so it may still be applied once there is room.</param>
    private static bool LeavesOutcomeOpen(ApiResponse answer, bool isUncertain, bool isInFlight) =>
        answer.Status == 507 ? isInFlight : isUncertain && answer.Status is 401 or 403 or 413;

    private Stamp? StampOf(ApiRequest request) =>
        request.Session is { } session ? new(session.Id, session.NextRequest(), _positions.Of(request.Slot)) : null;

    private HttpRequestMessage Message(ApiRequest request, Uri endpoint, Stamp? stamp, TimeSpan limit)
    {
        // The path is encoded already. Left alone, the library would take the key ".." for a way up, even when it is escaped.
        var target = new Uri(
            Name(endpoint) + request.Path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        var message = new HttpRequestMessage(request.Method, target);
        message.Headers.Authorization = _authorization;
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

    private Exception NobodyAnswers(Dictionary<Uri, string> failures) =>
        _options.Failure(
            failures.Count == 0
                ? $"no node responded within {_options.Timeout.TotalSeconds:0.#} s"
                : $"no node responded: {string.Join(", ", failures.Select(each => $"{Name(each.Key)} ({each.Value})"))}"
        );

    /// <summary>With the path below which a program serves its node, if there is one.</summary>
    private static string Name(Uri endpoint) => endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/');

    /// <summary>The mark of one write, the same on every attempt but for what is not known at first.</summary>
    private sealed record Stamp(string Client, string Request, string? Since, bool IsRepeated = false);

    private sealed record Attempt(ApiResponse? Answer, string? Failure, bool MayHaveHappened, string? Primary = null);
}
