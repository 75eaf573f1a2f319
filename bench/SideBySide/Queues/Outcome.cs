namespace Failover.Bench.SideBySide.Queues;

/// <summary>An acknowledged enqueue, or a successful run.</summary>
internal readonly record struct JobEvent(int Id, DateTimeOffset At);

/// <summary>A time in which the producer was enqueueing.</summary>
internal readonly record struct Period(DateTimeOffset From, DateTimeOffset To);

/// <summary>Job counts for one framework.</summary>
/// <param name="Enqueued">Acknowledged enqueues for the workers.</param>
/// <param name="Parked">Acknowledged enqueues into the queue that nothing consumes.</param>
/// <param name="StillQueued">The workers' jobs that were stored and unfinished at the end.</param>
/// <param name="StillParked">The content of the parked queue at the end.</param>
internal sealed record Outcome(
    IReadOnlyList<JobEvent> Enqueued,
    IReadOnlyList<int> Parked,
    IReadOnlyList<JobEvent> Runs,
    IReadOnlySet<int> StillQueued,
    IReadOnlySet<int> StillParked,
    IReadOnlyList<Period> Periods,
    int Restarts
)
{
    /// <summary>No fetch touches the parked queue, so only the server can have lost these.</summary>
    public int NotStored => Parked.Count(id => !StillParked.Contains(id));

    /// <summary>Never run, and no longer in any queue: dropped by a fetch, or lost by the server.</summary>
    public int Gone => NeverRun.Count(id => !StillQueued.Contains(id));

    /// <summary>Never run, although still stored.</summary>
    public int Stuck => NeverRun.Count(StillQueued.Contains);

    public int RunTwice => Runs.CountBy(run => run.Id).Count(job => job.Value > 1);

    public TimeSpan EnqueuePause => MaxGap(Enqueued);

    public TimeSpan RunPause => MaxGap(Runs);

    private IEnumerable<int> NeverRun => Enqueued.Select(job => job.Id).Except(Runs.Select(run => run.Id));

    /// <param name="droppable">How many jobs the framework's own fetch can have dropped.</param>
    /// <returns>Null if every job is accounted for.</returns>
    public string? Violation(int droppable) =>
        NotStored > 0 ? $"{NotStored} acknowledged enqueues were not stored"
        : Stuck > 0 ? $"{Stuck} stored jobs were never run"
        : Gone > droppable ? $"{Gone} jobs are gone, and the framework's fetch explains at most {droppable}"
        : null;

    private TimeSpan MaxGap(IReadOnlyList<JobEvent> events) =>
        Periods.Max(period =>
        {
            var within = events.Select(e => e.At).Where(at => at > period.From && at < period.To).Order();
            DateTimeOffset[] times = [period.From, .. within, period.To];
            return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
        });
}
