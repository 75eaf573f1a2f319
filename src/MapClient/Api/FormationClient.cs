using System.Text;
using Failover.Node;

namespace Failover.Client.Api;

/// <summary>Sends a request to whichever node answers it. Any thread may use it.</summary>
/// <remarks>
/// Any node will do, since nodes route to the primary themselves. One that is gone, silent or answers 503 or 429 is left for the next
/// one until the time is up: a caller sees a failover as a delay.
/// </remarks>
internal sealed class FormationClient : IDisposable
{
    /// <summary>After all nodes were asked; doubles with each round. Their <c>Retry-After</c> is a second, and a failover takes less.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private readonly FailoverClientOptions _options;
    private readonly TimeProvider _time;
    private readonly KnownPositions _positions = new();
    private readonly HttpTransport _transport;
    private readonly ConnectionSweep _sweep;
    private readonly CancellationTokenSource _disposed = new();
    private volatile Uri[] _endpoints;

    public FormationClient(IEnumerable<Uri> endpoints, FailoverClientOptions? options = null, TimeProvider? time = null)
    {
        _endpoints = [.. endpoints.Distinct()];
        _options = options ?? new FailoverClientOptions();
        _time = time ?? TimeProvider.System;
        _transport = new(_options.Handler ?? Handler(), _options.Token, _positions, _time);
        _sweep = new(_transport, _options.AttemptTimeout);
        Routes = _options.RouteByKey ? new(_transport, () => _endpoints, _time) : null;
    }

    public IReadOnlyList<Uri> Endpoints => _endpoints;

    /// <summary>Whether an endpoint may lead to another node on another connection, so that even the only one is worth a retry.</summary>
    public bool ExpectsBalancer { get; init; }

    /// <summary>Null if routing is off.</summary>
    public Routes? Routes { get; }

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
    public string Token => _transport.Token;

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
                var sending = _transport.TryAsync(
                    _transport.Message(request, endpoint, stamp, limit),
                    route,
                    limit,
                    cancel
                );
                var attempt = await _sweep.TrackAsync(sending).ConfigureAwait(false);
                Routes?.Observe(request, route, attempt);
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
                        $"{HttpTransport.Name(endpoint)} did not respond ({attempt.Failure}): the operation may or may not have happened; see `failover status`"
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
        (await CheckAsync(endpoint, path, limit, cancel).ConfigureAwait(false)).Answer;

    /// <summary>Like <see cref="AskAsync"/>, but also returns why there was no response.</summary>
    public async Task<(ApiResponse? Answer, string? Failure)> CheckAsync(
        Uri endpoint,
        string path,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        var message = _transport.Message(new(HttpMethod.Get, path), endpoint, null, limit);
        var attempt = await _transport.TryAsync(message, null, limit, cancel).ConfigureAwait(false);
        return (attempt.Answer, attempt.Failure);
    }

    /// <summary>The body of an answer that does not end.</summary>
    public async Task<Stream> OpenAsync(Uri endpoint, string path, CancellationToken cancel)
    {
        var response = await OpenEventsAsync(endpoint, path, null, cancel).ConfigureAwait(false);
        using var refused = response.IsSuccessStatusCode ? null : response;
        return await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Requests an event stream, and returns as soon as the headers arrive.</summary>
    public Task<HttpResponseMessage> OpenEventsAsync(
        Uri endpoint,
        string path,
        string? lastEventId,
        CancellationToken cancel
    ) => _transport.OpenEventsAsync(endpoint, path, lastEventId, cancel);

    /// <summary>To be called when every endpoint has stalled. Takes one attempt timeout at most.</summary>
    public Task SweepAsync(CancellationToken cancel) =>
        ExpectsBalancer ? _sweep.RunAsync(_endpoints).WaitAsync(cancel) : Task.CompletedTask;

    public void Dispose()
    {
        _disposed.Cancel();
        _transport.Dispose();
    }

    /// <summary>Whether another node, or the same one a moment later, may do better.</summary>
    public static bool IsPassing(ApiResponse answer, ApiRequest request) =>
        // So a proxy says that it has lost its node.
        answer.Status
            is 429
                or 503
        || (answer.Status is 502 or 504 && request.IsRepeatable);

    /// <summary>The primary first, if it can be reached directly; then the configured endpoints.</summary>
    private (Uri Endpoint, Route? Route)[] TargetsOf(ApiRequest request)
    {
        var configured = Array.ConvertAll(_endpoints, endpoint => (endpoint, default(Route)));
        return request.Slot is { } slot && Routes?.Find(slot) is { } route
            ? [(route.Address, route), .. configured.Where(other => other.endpoint != route.Address)]
            : configured;
    }

    /// <summary>The attempt timeout doubles with each round.</summary>
    private TimeSpan LimitOf(ApiRequest request, int targets, int round, TimeSpan left)
    {
        if (!request.IsRepeatable || (targets == 1 && !ExpectsBalancer))
            return left;
        if (request.IsBulk)
            return left > _options.AttemptTimeout * 4 ? left / 2 : left;
        // A single address gets one more short attempt, so that four fit into a lock's renewal. Its last attempt takes all the
        // remaining time, because the address may also be a single node on a slow link.
        var (doublings, reserve) = targets == 1 ? (Math.Max(0, round - 1), 3) : (round, 1);
        var limit = _options.AttemptTimeout * Math.Pow(2, Math.Min(doublings, 20));
        return limit * reserve < left ? limit : left;
    }

    /// <summary>Whether an error that means "nothing happened" holds only for the last attempt of a write.</summary>
    /// <param name="isUncertain">An earlier attempt may have been applied. A node checks tokens and limits before it deduplicates.</param>
    /// <param name="isInFlight">No node has answered an earlier attempt, so it may still be applied once there is room.</param>
    private static bool LeavesOutcomeOpen(ApiResponse answer, bool isUncertain, bool isInFlight) =>
        answer.Status == 507 ? isInFlight : isUncertain && answer.Status is 401 or 403 or 413;

    private Stamp? StampOf(ApiRequest request) =>
        request.Session is { } session ? new(session.Id, session.NextRequest(), _positions.Of(request.Slot)) : null;

    private Exception NobodyAnswers(Dictionary<Uri, string> failures) =>
        _options.Failure(
            failures.Count == 0
                ? $"no node responded within {_options.Timeout.TotalSeconds:0.#} s"
                : $"no node responded: {string.Join(", ", failures.Select(each => $"{HttpTransport.Name(each.Key)} ({each.Value})"))}"
        );
}
