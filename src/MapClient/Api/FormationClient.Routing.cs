namespace Failover.Client.Api;

/// <summary>Sends requests for a key straight to its primary.</summary>
internal sealed partial class FormationClient
{
    private const string FormationHeader = "Failover-Formation";

    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Null if routing is off.</summary>
    public Routes? Routes { get; }

    /// <summary>The primary first, if it can be reached directly; then the configured endpoints.</summary>
    private (Uri Endpoint, Route? Route)[] TargetsOf(ApiRequest request)
    {
        var configured = Array.ConvertAll(_endpoints, endpoint => (endpoint, default(Route)));
        return request.Slot is { } slot && Routes?.Find(slot) is { } route
            ? [(route.Address, route), .. configured.Where(other => other.endpoint != route.Address)]
            : configured;
    }

    private async Task<Attempt> TryAsync(
        ApiRequest request,
        (Uri Endpoint, Route? Route) target,
        Stamp? stamp,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        var attempt = await _sweep
            .TrackAsync(TryAsync(Message(request, target.Endpoint, stamp, limit), target.Route, limit, cancel))
            .ConfigureAwait(false);
        if (target.Route is { } route && (attempt.Answer is not { } answer || IsPassing(answer, request)))
            Routes!.Fail(route);
        if (request.Slot is { } slot && attempt.Primary is { } primary)
            Routes?.Observe(slot, primary);
        return attempt;
    }

    /// <summary>Only the configured endpoints are trusted to say where the token may go.</summary>
    private async Task<ApiResponse?> FetchRoutesAsync()
    {
        foreach (var endpoint in _endpoints)
        {
            if (
                await InBackground(
                        Message(new(HttpMethod.Get, "/routes"), endpoint, null, DiscoveryTimeout),
                        null,
                        DiscoveryTimeout
                    )
                    .ConfigureAwait(false) is
                { IsSuccess: true } answer
            )
                return answer;
        }
        return null;
    }

    private async Task<bool> ProbeAsync(Route route)
    {
        using var message = new HttpRequestMessage(HttpMethod.Get, Name(route.Address) + "/liveness");
        return await InBackground(message, route, DiscoveryTimeout).ConfigureAwait(false) is { IsSuccess: true };
    }

    private async Task<ApiResponse?> InBackground(HttpRequestMessage message, Route? route, TimeSpan limit)
    {
        // The client may be disposed meanwhile, and the application's own handler may throw anything.
        var attempt = TryAsync(message, route, limit, CancellationToken.None);
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return attempt.IsCompletedSuccessfully ? (await attempt.ConfigureAwait(false)).Answer : null;
    }

    private static bool ComesFrom(HttpResponseMessage response, Route route) =>
        HeaderOf(response, FormationHeader) == route.Formation && HeaderOf(response, "Failover-Node") == route.Node;

    private static string? HeaderOf(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.First() : null;
}
