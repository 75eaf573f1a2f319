using System.Collections.Concurrent;
using Failover.Client;
using Failover.Node;

namespace Failover.Formation;

/// <summary>
/// Two clients increment a counter by read-modify-write under a lock, a third holds another lock throughout, and a fourth
/// watches the counter.
/// </summary>
public sealed class LockLoad : IAsyncDisposable
{
    private readonly string _counter = $"locked-counter-{Guid.NewGuid():N}";
    private readonly TimeSpan? _outage;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly Task _clients;
    private int _increments;
    private volatile int _watched;
    private long _token;

    /// <param name="outage">The longest outage that locks and requests must outlast; null for the client's defaults.</param>
    public LockLoad(string[] nodes, TimeSpan? outage = null)
    {
        _outage = outage;
        _clients = Task.WhenAll(
            Run(nodes, Increment),
            Run([.. Enumerable.Reverse(nodes)], Increment),
            Run(nodes, Hold),
            Run(nodes, Watch)
        );
    }

    public int Increments => _increments;

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>Waits until the watcher has seen a further increment.</summary>
    public async Task More(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        for (var before = _increments; _watched <= before; )
            await Task.Delay(10, limit.Token);
    }

    public async Task Stop()
    {
        await _stop.CancelAsync();
        await _clients;
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _stop.Dispose();
    }

    private async Task Run(string[] nodes, Func<FailoverClient, Task> work)
    {
        using var client = _outage is { } timeout
            ? new FailoverClient(new FailoverClientOptions { Nodes = nodes, Timeout = timeout })
            : new FailoverClient(nodes);
        try
        {
            await work(client);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested) { }
        catch (MapException failed)
        {
            _failures.Enqueue($"{work.Method.Name} failed: {failed.Message}");
        }
    }

    private async Task Increment(FailoverClient client)
    {
        while (true)
        {
            await Task.Delay(10, _stop.Token);
            await using var held = await new MapLocks(client).AcquireAsync(
                $"{_counter}-contended",
                _outage,
                _stop.Token
            );
            if (Interlocked.Exchange(ref _token, held.Token) >= held.Token)
                _failures.Enqueue($"the fencing token went back to {held.Token}");
            var next = ((await client.GetAsync<int>(_counter))?.Value ?? 0) + 1;
            await client.PutAsync(_counter, next);
            if (Interlocked.Increment(ref _increments) != next)
                _failures.Enqueue($"the counter is {next} after {_increments} increments under the lock");
        }
    }

    private async Task Hold(FailoverClient client)
    {
        await using var held = await new MapLocks(client).AcquireAsync($"{_counter}-held", _outage, _stop.Token);
        await using var lost = held.Lost.Register(() =>
            _failures.Enqueue("a lock was lost while its holder was alive")
        );
        await Task.Delay(Timeout.Infinite, _stop.Token);
    }

    private async Task Watch(FailoverClient client)
    {
        await foreach (var entry in client.WatchAsync<int>(_counter, _stop.Token))
        {
            var value = entry?.Value ?? 0;
            if (value < _watched)
                _failures.Enqueue($"the watch went back from {_watched} to {value}");
            _watched = value;
        }
    }
}
