using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Failover.Client.Api;
using HdrHistogram;

namespace Failover.Client.Load;

/// <summary>Posts numbered events to the log pipeline, and verifies that each is stored.</summary>
internal sealed class LogLoad(FormationApi api, TimeProvider time)
{
    private const int Senders = 4;
    private const int LargeBatch = 1000;
    private const int Page = 10_000;

    /// <summary>After this long without a new event, the rest count as lost, or the consumer as stuck. Longer than any failover.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly string _source = $"load-{Guid.NewGuid():N}"[..13];
    private readonly LongHistogram _waits = new(TimeStamp.Hours(1) / 1_000_000, 3);

    /// <summary>When each batch was accepted.</summary>
    private readonly ConcurrentDictionary<int, long> _accepted = [];
    private readonly HashSet<string> _stored = [];
    private int _twice;
    private int _refused;
    private long _after;

    /// <summary>Whether an accepted event is missing or stored twice.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Posts at a constant rate, to measure how long a failover delays events.</summary>
    /// <param name="rate">Events per second, one per request.</param>
    public async Task<JsonObject> SteadyAsync(int rate, TimeSpan duration, CancellationToken cancel)
    {
        var before = await StatusAsync();
        var start = time.GetTimestamp();
        var sending = SendAsync();
        await LookForAsync(1, sending);
        return Result(
            1,
            new()
            {
                ["longest wait (RTO)"] = $"{_waits.GetValueAtPercentile(100)} ms",
                ["median wait"] = $"{_waits.GetValueAtPercentile(50)} ms",
                ["consumer"] =
                    await StatusAsync() is var after && after.Epoch == before.Epoch
                        ? after.Consumer
                        : $"{before.Consumer} → {after.Consumer}",
            }
        );

        async Task SendAsync()
        {
            var requests = new List<Task>();
            for (var number = 0; time.GetElapsedTime(start) < duration && !cancel.IsCancellationRequested; number++)
            {
                requests.Add(PostAsync(number, 1));
                var next = TimeSpan.FromSeconds((number + 1.0) / rate) - time.GetElapsedTime(start);
                if (next > TimeSpan.Zero)
                    await Task.Delay(next, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.WhenAll(requests);
        }
    }

    /// <summary>Posts as fast as possible, to measure throughput from the first request until all events are stored.</summary>
    public async Task<JsonObject> FastestAsync(TimeSpan duration, CancellationToken cancel)
    {
        var start = time.GetTimestamp();
        var batch = -1;
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(_ => Task.Run(SendAsync, CancellationToken.None)));
        var posted = time.GetElapsedTime(start);
        await DrainAsync();
        var stored = time.GetElapsedTime(start);
        await LookForAsync(LargeBatch, Task.CompletedTask);
        var events = _accepted.Count * LargeBatch;
        return Result(
            LargeBatch,
            new()
            {
                ["accepted a second"] = Math.Round(events / posted.TotalSeconds),
                ["stored a second"] = Math.Round(events / stored.TotalSeconds),
            }
        );

        async Task SendAsync()
        {
            while (time.GetElapsedTime(start) < duration && !cancel.IsCancellationRequested)
                await PostAsync(Interlocked.Increment(ref batch), LargeBatch);
        }
    }

    private JsonObject Result(int size, JsonObject counters)
    {
        var accepted = _accepted.Count * size;
        var lost = _accepted.Keys.Sum(batch => Enumerable.Range(0, size).Count(i => !_stored.Contains(Id(batch, i))));
        IsBroken = lost > 0 || _twice > 0;
        JsonObject counts = new()
        {
            ["accepted"] = accepted,
            ["not accepted"] = _refused * size,
            ["lost (RPO)"] = lost,
            ["stored twice"] = _twice,
        };
        foreach (var (name, value) in counters)
            counts[name] = value?.DeepClone();
        return counts;
    }

    private async Task PostAsync(int batch, int size)
    {
        var events = new StringBuilder(200 * size);
        for (var i = 0; i < size; i++)
            events.Append(
                CultureInfo.InvariantCulture,
                $$"""{"id":"{{Id(batch, i)}}","level":"INFO","source":"{{_source}}","message":"user {{i}} has signed in from 10.1.2.3 after two attempts, session {{batch}}"}{{'\n'}}"""
            );
        try
        {
            await api.PostLogsAsync(events.ToString(), CancellationToken.None);
            _accepted[batch] = time.GetTimestamp();
        }
        catch (CommandException)
        {
            Interlocked.Increment(ref _refused);
        }
    }

    private string Id(int batch, int number) => $"{_source}-{batch:D7}-{number:D3}";

    /// <summary>Waits until the backlog is empty, for as long as the consumer makes progress.</summary>
    private async Task DrainAsync()
    {
        var (handled, last) = (0L, time.GetTimestamp());
        while (await StatusAsync() is { Lag: > 0 } status)
        {
            if (status.Processed + status.Duplicates != handled)
                (handled, last) = (status.Processed + status.Duplicates, time.GetTimestamp());
            else if (time.GetElapsedTime(last) >= Timeout)
                throw Stuck(status);
            await Task.Delay(PollInterval, time, CancellationToken.None);
        }
    }

    private static CommandException Stuck(LogStatusDocument status) =>
        new(
            $"no event was stored for {Timeout.TotalSeconds:0} s, and {status.Lag} are waiting; see `failover logs status`"
        );

    /// <summary>Polls the store until all accepted events are found, or no more arrive.</summary>
    private async Task LookForAsync(int size, Task sending)
    {
        var last = time.GetTimestamp();
        while (!sending.IsCompleted || (_stored.Count < _accepted.Count * size && time.GetElapsedTime(last) < Timeout))
        {
            if (await LookAsync())
                last = time.GetTimestamp();
            else
                await Task.Delay(PollInterval, time, CancellationToken.None);
        }

        // Events that are still queued are not lost.
        if (_stored.Count < _accepted.Count * size && await StatusAsync() is { Lag: > 0 } status)
            throw Stuck(status);
    }

    private async Task<bool> LookAsync()
    {
        var path = $"/api/logs?source={_source}&after={_after}&limit={Page}";
        var answer = await api.GetAsync(path, CancellationToken.None);
        var found = FormationApi.Parse(answer, DocumentsContext.Default.LogEventsDocument).Events;
        foreach (var one in found)
        {
            _after = one.Number;
            if (!_stored.Add(one.Id))
                _twice++;
            var batch = int.Parse(one.Id.Split('-')[2], CultureInfo.InvariantCulture);
            _waits.RecordValue(
                _accepted.TryGetValue(batch, out var at) ? (long)time.GetElapsedTime(at).TotalMilliseconds : 0
            );
        }

        return found.Count > 0;
    }

    private async Task<LogStatusDocument> StatusAsync() =>
        FormationApi.Parse(
            await api.GetAsync("/api/logs/status", CancellationToken.None),
            DocumentsContext.Default.LogStatusDocument
        );
}
