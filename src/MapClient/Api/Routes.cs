using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>A node's announced address. It is used only while it has proved to lead to that node.</summary>
/// <param name="Node">As headers spell it.</param>
internal sealed record Route(string Formation, string Node, Uri Address);

/// <summary>Knows the primary of each partition. Requests never wait for it: it learns in the background. Thread-safe.</summary>
/// <param name="endpoints">The configured endpoints.</param>
internal sealed class Routes(HttpTransport transport, Func<Uri[]> endpoints, TimeProvider time)
{
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RefreshAtMostEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly bool _requiresTls = endpoints().Any(endpoint => endpoint.Scheme == Uri.UriSchemeHttps);
    private readonly long _created = time.GetTimestamp();
    private Dictionary<Route, Health> _health = [];
    private Route?[] _primaries = [];
    private Task _refresh = Task.CompletedTask;
    private TimeSpan _nextRefresh;
    private TimeSpan _pause = RefreshAtMostEvery;

    private readonly record struct Health(bool IsUp, TimeSpan ProbeAt, TimeSpan Pause);

    /// <summary>The latest refresh, including its probes.</summary>
    public Task Refreshed
    {
        get
        {
            lock (_lock)
                return _refresh;
        }
    }

    private TimeSpan Now => time.GetElapsedTime(_created);

    /// <returns>Null if the request should go to a configured endpoint.</returns>
    public Route? Find(int slot)
    {
        lock (_lock)
        {
            if (PrimaryOf(slot) is not { } route || !_health.TryGetValue(route, out var health))
                return null;
            if (!health.IsUp && Now >= health.ProbeAt)
                Refresh();
            return health.IsUp ? route : null;
        }
    }

    /// <summary>A route that fails is not used until a probe succeeds. A response that names another primary starts a refresh.</summary>
    /// <param name="route">Null if the attempt went to a configured endpoint.</param>
    public void Observe(ApiRequest request, Route? route, Attempt attempt)
    {
        if (request.Slot is not { } slot)
            return;
        var hasFailed = attempt.Answer is not { } answer || FormationClient.IsPassing(answer, request);
        lock (_lock)
        {
            if (hasFailed && route is not null && _health.GetValueOrDefault(route).IsUp)
                _health[route] = new(IsUp: false, Now + FirstRetry, FirstRetry);
            if (attempt.Primary is { } primary && PrimaryOf(slot)?.Node != primary)
                Refresh();
        }
    }

    private static TimeSpan Doubled(TimeSpan pause) =>
        TimeSpan.FromTicks(Math.Clamp(pause.Ticks * 2, FirstRetry.Ticks, MaxRetryDelay.Ticks));

    private Route? PrimaryOf(int slot) =>
        _primaries.Length == 0 ? null : _primaries[SlotHash.PartitionOf(slot, _primaries.Length)];

    private void Refresh()
    {
        if (_refresh.IsCompleted && Now >= _nextRefresh)
            _refresh = Task.Run(RefreshAsync);
    }

    private async Task RefreshAsync()
    {
        var primaries = Parse(await FetchAsync().ConfigureAwait(false));
        Route[] due;
        lock (_lock)
        {
            // A proxy may not pass this path on.
            _pause = primaries is null ? Doubled(_pause) : RefreshAtMostEvery;
            (_primaries, _nextRefresh) = (primaries ?? _primaries, Now + _pause);
            _health = _primaries
                .OfType<Route>()
                .Distinct()
                .Where(route => !_requiresTls || route.Address.Scheme == Uri.UriSchemeHttps)
                .ToDictionary(route => route, _health.GetValueOrDefault);
            due = [.. _health.Where(each => !each.Value.IsUp && Now >= each.Value.ProbeAt).Select(each => each.Key)];
        }

        await Task.WhenAll(due.Select(ProbeAsync)).ConfigureAwait(false);
    }

    /// <summary>Only the configured endpoints are trusted to say where the token may go.</summary>
    private async Task<ApiResponse?> FetchAsync()
    {
        foreach (var endpoint in endpoints())
        {
            var message = transport.Message(new(HttpMethod.Get, "/routes"), endpoint, null, DiscoveryTimeout);
            var answer = await transport.InBackground(message, null, DiscoveryTimeout).ConfigureAwait(false);
            if (answer is { IsSuccess: true })
                return answer;
        }
        return null;
    }

    /// <summary>Checks that a route leads to its node. It sends no token.</summary>
    private async Task ProbeAsync(Route route)
    {
        using var message = new HttpRequestMessage(HttpMethod.Get, HttpTransport.Name(route.Address) + "/liveness");
        var answer = await transport.InBackground(message, route, DiscoveryTimeout).ConfigureAwait(false);
        var isUp = answer is { IsSuccess: true };
        lock (_lock)
        {
            var pause = Doubled(_health[route].Pause);
            _health[route] = new(isUp, Now + pause, pause);
        }
    }

    /// <returns>Null if it is not a node's answer.</returns>
    private static Route?[]? Parse(ApiResponse? answer)
    {
        try
        {
            if (
                answer is not { IsSuccess: true }
                || JsonSerializer.Deserialize(answer.Body.Span, AnswersContext.Default.RoutesDocument)
                    is not { Formation: not null, Partitions: > 0 and <= SlotHash.Count, Primaries: not null } routes
            )
                return null;
            var primaries = new Route?[routes.Partitions];
            foreach (var primary in routes.Primaries)
            {
                if (
                    primary is not { Node: not null, Http: not null }
                    || FormationClient.AddressOf(primary.Http) is not { } address
                )
                    continue;
                var route = new Route(routes.Formation, Uri.EscapeDataString(primary.Node), address);
                foreach (var partition in (primary.Partitions ?? []).Where(p => p >= 0 && p < primaries.Length))
                    primaries[partition] = route;
            }
            return primaries;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
