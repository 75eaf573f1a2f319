using System.Collections.Concurrent;
using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.Bench.SideBySide;

/// <param name="At"><see cref="Stopwatch.GetTimestamp"/> when the answer had arrived.</param>
internal readonly record struct Acknowledged(string Key, int Server, long Rule, long At);

/// <summary>
/// Clients that write one new key after the other, each to a server of its own, and try a key until it is acknowledged.
/// </summary>
/// <remarks>
/// Each server has two hasty clients, which show when somebody takes writes again, and a patient one. That one waits as
/// long as most client libraries do, and so shows what a leader says that was frozen and does not know that it was replaced.
/// </remarks>
internal sealed class Writers : IAsyncDisposable
{
    private static readonly TimeSpan Hasty = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patient = TimeSpan.FromSeconds(5);

    /// <summary>Both leave the machine to those who elect: a server that refuses or is gone costs the client more.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Acknowledged> _acknowledged = new();
    private readonly Task _work;

    public Writers(Contestant contestant) =>
        _work = Task.WhenAll(
            from server in Enumerable.Range(0, contestant.Servers)
            from attempt in new[] { (Name: "a", Hasty), (Name: "b", Hasty), (Name: "c", Patient) }
            select Task.Run(() => Write(contestant, server, $"{attempt.Name}{server}", attempt.Item2))
        );

    public IReadOnlyCollection<Acknowledged> All => _acknowledged;

    /// <summary>Waits for the first write that was acknowledged under another rule than these.</summary>
    public async Task<Acknowledged> FirstBut(IReadOnlySet<long> rules, CancellationToken cancellation)
    {
        while (true)
        {
            foreach (var write in _acknowledged)
            {
                if (!rules.Contains(write.Rule))
                    return write;
            }
            await Task.Delay(Hasty, cancellation);
        }
    }

    public async Task Stop()
    {
        await _stop.CancelAsync();
        await _work;
    }

    public async ValueTask DisposeAsync()
    {
        await Stop();
        _stop.Dispose();
    }

    private async Task Write(Contestant contestant, int server, string name, TimeSpan attempt)
    {
        using var client = contestant.Connect(server);
        for (var i = 0; !_stop.IsCancellationRequested; )
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            // One round trip to the leader, and one to replicate.
            limit.CancelAfter(attempt + 2 * contestant.RoundTrip.GetValueOrDefault());
            var pause = PauseAfterFailure;
            try
            {
                if (await client.Write($"{name}-{i}", "1", limit.Token) is { } rule)
                {
                    _acknowledged.Enqueue(new Acknowledged($"{name}-{i++}", server, rule, Stopwatch.GetTimestamp()));
                    pause = Pause;
                }
            }
            catch (Exception)
            {
                // No answer, in whatever words its library says so: it may have happened or not.
            }
            await Task.Delay(pause);
        }
    }
}
