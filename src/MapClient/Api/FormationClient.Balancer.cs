namespace Failover.Client.Api;

/// <summary>Gets past a stalled node when an endpoint is a load balancer in front of several.</summary>
internal sealed partial class FormationClient
{
    private readonly ConnectionSweep _sweep;

    /// <summary>Whether an endpoint may lead to another node on another connection, so that even the only one is worth a retry.</summary>
    public bool ExpectsBalancer { get; init; }

    /// <summary>To be called when every endpoint has stalled. Takes one attempt timeout at most.</summary>
    public Task SweepAsync(CancellationToken cancel) =>
        ExpectsBalancer ? _sweep.RunAsync(_endpoints).WaitAsync(cancel) : Task.CompletedTask;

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

    /// <summary>A read without a deadline: a node that cannot reach the primary holds it, just as a frozen one does.</summary>
    private async Task<bool> ReachesPrimaryAsync(Uri endpoint)
    {
        using var message = new HttpRequestMessage(HttpMethod.Head, Name(endpoint) + ApiRequest.PathOf("probe"));
        message.Headers.Authorization = _authorization;
        return await InBackground(message, null, _options.AttemptTimeout).ConfigureAwait(false) is { Status: < 500 };
    }
}
