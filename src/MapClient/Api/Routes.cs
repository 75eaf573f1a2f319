using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>A node's announced address. It is used only while it has proved to lead to that node.</summary>
/// <param name="Node">As headers spell it.</param>
internal sealed record Route(string Formation, string Node, Uri Address);

/// <summary>Knows the primary of each partition. Requests never wait for it: it learns in the background. Thread-safe.</summary>
/// <param name="fetch">Asks the configured endpoints for <c>/routes</c>.</param>
/// <param name="probe">Whether a route leads to its node. It sends no token.</param>
internal sealed class Routes(
    Func<Task<ApiResponse?>> fetch,
    Func<Route, Task<bool>> probe,
    bool requiresTls,
    TimeProvider time
)
{
    private static readonly TimeSpan RefreshAtMostEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetry = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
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

    /// <summary>A response has named the slot's primary. Older releases name none, and are never asked for routes.</summary>
    public void Observe(int slot, string primary)
    {
        lock (_lock)
        {
            if (PrimaryOf(slot)?.Node != primary)
                Refresh();
        }
    }

    /// <summary>The route is not used again until a probe succeeds.</summary>
    public void Fail(Route route)
    {
        lock (_lock)
        {
            if (_health.GetValueOrDefault(route).IsUp)
                _health[route] = new(IsUp: false, Now + FirstRetry, FirstRetry);
        }
    }

    private static TimeSpan Doubled(TimeSpan pause) =>
        TimeSpan.FromTicks(Math.Clamp(pause.Ticks * 2, FirstRetry.Ticks, MaxRetry.Ticks));

    private Route? PrimaryOf(int slot) =>
        _primaries.Length == 0 ? null : _primaries[SlotHash.PartitionOf(slot, _primaries.Length)];

    private void Refresh()
    {
        if (_refresh.IsCompleted && Now >= _nextRefresh)
            _refresh = Task.Run(RefreshAsync);
    }

    private async Task RefreshAsync()
    {
        var primaries = Parse(await fetch().ConfigureAwait(false));
        Route[] due;
        lock (_lock)
        {
            // A proxy may not pass this path on.
            _pause = primaries is null ? Doubled(_pause) : RefreshAtMostEvery;
            (_primaries, _nextRefresh) = (primaries ?? _primaries, Now + _pause);
            _health = _primaries
                .OfType<Route>()
                .Distinct()
                .Where(route => !requiresTls || route.Address.Scheme == Uri.UriSchemeHttps)
                .ToDictionary(route => route, _health.GetValueOrDefault);
            due = [.. _health.Where(each => !each.Value.IsUp && Now >= each.Value.ProbeAt).Select(each => each.Key)];
        }

        await Task.WhenAll(due.Select(ProbeAsync)).ConfigureAwait(false);
    }

    private async Task ProbeAsync(Route route)
    {
        var isUp = await probe(route).ConfigureAwait(false);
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
