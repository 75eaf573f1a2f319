namespace Failover.Client.Api;

/// <summary>Removes the pooled connections that a load balancer has tied to a frozen or isolated node. Thread-safe.</summary>
/// <remarks>
/// A timed-out attempt closes only its own connection, so the retry may take the next one to the same node. The pool belongs to a
/// handler that the application may supply and that cannot be flushed. Instead, concurrent probes occupy every idle connection and a
/// few new ones. Those that time out are closed, and the first that succeeds is the one that the pool offers next.
/// </remarks>
/// <param name="limit">The timeout of a probe.</param>
internal sealed class ConnectionSweep(HttpTransport transport, TimeSpan limit)
{
    /// <summary>The balancer may send a new connection to the same node again.</summary>
    private const int NewConnections = 3;

    private const int MaxPooled = 64;

    private readonly Lock _lock = new();
    private Task _sweep = Task.CompletedTask;
    private int _inFlight;

    /// <summary>An estimate of the pool's size: the most requests that were in flight at once.</summary>
    private int _peak;

    /// <summary>Counts a request's connection until the request completes.</summary>
    public async Task<T> TrackAsync<T>(Task<T> request)
    {
        var inFlight = Interlocked.Increment(ref _inFlight);
        if (inFlight > Volatile.Read(ref _peak))
        {
            lock (_lock)
                _peak = Math.Max(_peak, inFlight);
        }
        try
        {
            return await request.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <summary>Completes when one probe has succeeded or all have failed. Concurrent callers share a sweep.</summary>
    public Task RunAsync(IReadOnlyList<Uri> endpoints)
    {
        lock (_lock)
        {
            var count = Math.Min(_peak, MaxPooled) + NewConnections;
            return _sweep.IsCompleted ? _sweep = Task.Run(() => ProbeAsync(endpoints, count)) : _sweep;
        }
    }

    private async Task ProbeAsync(IReadOnlyList<Uri> endpoints, int count)
    {
        var probes = endpoints
            .SelectMany(endpoint => Enumerable.Repeat(endpoint, count))
            .Select(ReachesPrimaryAsync)
            .ToArray();
        await foreach (var finished in Task.WhenEach(probes).ConfigureAwait(false))
        {
            if (await finished.ConfigureAwait(false))
                return;
        }
    }

    /// <summary>A read without a deadline: a node that cannot reach the primary holds it, just as a frozen one does.</summary>
    private async Task<bool> ReachesPrimaryAsync(Uri endpoint)
    {
        using var message = transport.Message(HttpMethod.Head, endpoint, ApiRequest.PathOf("probe"));
        return await transport.InBackground(message, null, limit).ConfigureAwait(false) is { Status: < 500 };
    }
}
