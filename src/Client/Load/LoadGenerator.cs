using System.Collections.Concurrent;
using Failover.Client.Api;
using HdrHistogram;

namespace Failover.Client.Load;

internal enum LoadMode
{
    Write,
    Read,
    Mixed,
}

/// <param name="Clients">The number of concurrent clients, each with one request in flight.</param>
/// <param name="Size">Bytes of each written value.</param>
/// <param name="Keys">The number of distinct keys.</param>
internal sealed record LoadOptions(int Clients, TimeSpan Duration, int Size, LoadMode Mode, int Keys = 100);

/// <summary>Sends concurrent reads and writes, and measures them from the client's side, including failovers.</summary>
internal sealed class LoadGenerator(FormationClient client, LoadOptions options, TimeProvider time)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly string _value = $"\"{new string('x', options.Size)}\"";
    private readonly Lock _gap = new();
    private long _start;
    private long _lastWrite;
    private long _writes;
    private long _reads;

    public long Writes => Volatile.Read(ref _writes);

    public long Reads => Volatile.Read(ref _reads);

    /// <summary>Counts by error message.</summary>
    public ConcurrentDictionary<string, int> Errors { get; } = [];

    /// <summary>In microseconds.</summary>
    public LongConcurrentHistogram Latency { get; } = new(1, TimeStamp.Hours(1) / 1_000, 3);

    /// <summary>The longest time without an acknowledged write: the downtime that clients see in a failover.</summary>
    public TimeSpan MaxWriteGap { get; private set; }

    public TimeSpan Elapsed => time.GetElapsedTime(_start);

    /// <param name="cancel">Ends the run early, and keeps the measurements so far.</param>
    public async Task RunAsync(CancellationToken cancel)
    {
        if (options.Mode != LoadMode.Write)
            await ForEachKeyAsync((api, key) => api.PutAsync(key, _value, null, null, cancel));
        _start = _lastWrite = time.GetTimestamp();
        using var end = new CancellationTokenSource(options.Duration, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(end.Token, cancel);
        await Task.WhenAll(Enumerable.Range(0, options.Clients).Select(number => WorkAsync(number, either.Token)));
        if (options.Mode != LoadMode.Read)
            Acknowledged(time.GetTimestamp());
    }

    /// <summary>Removes what the run wrote.</summary>
    public Task CleanUpAsync(CancellationToken cancel) => ForEachKeyAsync((api, key) => api.DeleteAsync(key, cancel));

    private async Task WorkAsync(int number, CancellationToken end)
    {
        var random = new Random(number);
        var api = new FormationApi(client);
        while (!end.IsCancellationRequested)
        {
            var key = Key(random.Next(options.Keys));
            var isWrite = options.Mode == LoadMode.Write || (options.Mode == LoadMode.Mixed && random.Next(2) == 0);
            var began = time.GetTimestamp();
            try
            {
                if (isWrite)
                    await api.PutAsync(key, _value, null, null, end);
                else
                    await api.GetAsync(key, stale: false, end);
                var done = time.GetTimestamp();
                Latency.RecordValue(Math.Max(1, (long)time.GetElapsedTime(began, done).TotalMicroseconds));
                Interlocked.Increment(ref isWrite ? ref _writes : ref _reads);
                if (isWrite)
                    Acknowledged(done);
            }
            catch (OperationCanceledException)
            {
                // The run has ended. The request in flight is not measured.
            }
            catch (CommandException e)
            {
                Errors.AddOrUpdate(e.Message, 1, (_, count) => count + 1);
                await Task.Delay(PauseAfterFailure, time, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void Acknowledged(long at)
    {
        lock (_gap)
        {
            var gap = time.GetElapsedTime(_lastWrite, at);
            MaxWriteGap = gap > MaxWriteGap ? gap : MaxWriteGap;
            _lastWrite = Math.Max(at, _lastWrite);
        }
    }

    private Task ForEachKeyAsync(Func<FormationApi, string, Task> send) =>
        Parallel.ForEachAsync(
            Enumerable.Range(0, options.Keys),
            new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (number, _) => await send(new FormationApi(client), Key(number))
        );

    private static string Key(int number) => $"bench:{number}";
}
