using System.Diagnostics;

namespace Failover.Bench.SideBySide.Queues;

/// <summary>Feeds one application with jobs, and records which enqueues were acknowledged.</summary>
/// <remarks>
/// Of ten jobs, one is delayed and one fails once. Each job has a counterpart in the parked queue. An enqueue that fails
/// is followed by one with a new ID, so a job that runs twice was duplicated by the framework or the server.
/// </remarks>
internal sealed class JobStream(Application application)
{
    private const string WorkQueue = "default";
    private const string ParkedQueue = "parked";
    private const int DelaySeconds = 2;

    /// <summary>Hangfire needs two passes, a fixed minute apart, to recover a job whose fetch got no reply.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(150);

    /// <summary>A job in a worker's memory is in no queue, so the queues must stay empty this long.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly List<JobEvent> _enqueued = [];
    private readonly List<int> _parked = [];
    private readonly List<Period> _periods = [];
    private int _lastId;

    /// <summary>Waits until a first job, which is not counted, has run.</summary>
    public async Task WarmUp(CancellationToken stop)
    {
        await Enqueue(WorkQueue, 0, failsOnce: false, stop);
        while (application.Runs().Length == 0)
            await Task.Delay(Poll, stop);
    }

    /// <summary>Spreads the jobs evenly over the duration, and catches up after a pause.</summary>
    public async Task Produce(int jobs, TimeSpan duration, CancellationToken stop)
    {
        var start = DateTimeOffset.UtcNow;
        for (var i = 0; i < jobs; i++)
        {
            if (start + (duration * i / jobs) - DateTimeOffset.UtcNow is { Ticks: > 0 } early)
                await Task.Delay(early, stop);
            var kind = _enqueued.Count % 10;
            var id = await Enqueue(WorkQueue, kind == 3 ? DelaySeconds : 0, failsOnce: kind == 7, stop);
            _enqueued.Add(new JobEvent(id, DateTimeOffset.UtcNow));
            _parked.Add(await Enqueue(ParkedQueue, 0, failsOnce: false, stop));
        }
        _periods.Add(new Period(start, DateTimeOffset.UtcNow));
    }

    /// <summary>Waits until the framework has no unfinished jobs, or gives up on them.</summary>
    public async Task<Outcome> Drain(CancellationToken stop)
    {
        var (draining, empty) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        HashSet<int> queued;
        do
        {
            await Task.Delay(10 * Poll, stop);
            queued = await application.Stored(WorkQueue, stop);
            if (queued.Count > 0)
                empty.Restart();
        } while (empty.Elapsed < Quiet && draining.Elapsed < DrainTimeout);

        var parked = await application.Stored(ParkedQueue, stop);
        return new Outcome(_enqueued, _parked, application.Runs(), queued, parked, _periods, application.Restarts);
    }

    private async Task<int> Enqueue(string queue, int delaySeconds, bool failsOnce, CancellationToken stop)
    {
        while (!await application.Enqueue(queue, ++_lastId, delaySeconds, failsOnce, stop))
            await Task.Delay(Poll, stop);
        return _lastId;
    }
}
