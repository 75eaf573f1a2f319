using Failover.Bench.SideBySide.Queues;

namespace Failover.SideBySide.Tests;

public sealed class QueueOutcomeTests
{
    private static readonly Outcome Complete = new(
        Enqueued: [Job(1, 1), Job(2, 2)],
        Parked: [3, 4],
        Runs: [Job(1, 1), Job(2, 2)],
        StillQueued: new HashSet<int>(),
        StillParked: new HashSet<int> { 3, 4 },
        Periods: [new(At(0), At(3))],
        Restarts: 0
    );

    [Fact]
    public void A_lossy_fetch_does_not_excuse_a_missing_parked_job()
    {
        var outcome = Complete with
        {
            StillParked = new HashSet<int> { 3, 5 },
        };

        Assert.Equal("1 acknowledged enqueues were not stored", outcome.Violation(droppable: 10));
    }

    [Fact]
    public void A_lossy_fetch_does_not_excuse_a_stored_job_that_never_ran()
    {
        var outcome = Complete with
        {
            Runs = [Job(1, 1)],
            StillQueued = new HashSet<int> { 2 },
        };

        Assert.Equal((0, 1), (outcome.Gone, outcome.Stuck));
        Assert.Equal("1 stored jobs were never run", outcome.Violation(droppable: 10));
    }

    [Fact]
    public void A_lossy_fetch_excuses_only_as_many_jobs_as_it_can_drop()
    {
        var outcome = Complete with { Runs = [] };

        Assert.Null(outcome.Violation(droppable: 2));
        Assert.NotNull(outcome.Violation(droppable: 1));
    }

    [Fact]
    public void A_repeated_job_is_counted_once_and_is_no_violation()
    {
        var outcome = Complete with { Runs = [Job(1, 1), Job(1, 2), Job(1, 2), Job(2, 2)] };

        Assert.Equal(1, outcome.RunTwice);
        Assert.Null(outcome.Violation(droppable: 0));
    }

    [Fact]
    public void A_pause_counts_only_while_the_producer_is_enqueueing()
    {
        var outcome = Complete with
        {
            Runs = [Job(1, 1), Job(2, 21), Job(3, 90)],
            Periods = [new(At(0), At(3)), new(At(20), At(25))],
        };

        Assert.Equal(TimeSpan.FromSeconds(4), outcome.RunPause);
    }

    private static JobEvent Job(int id, int second) => new(id, At(second));

    private static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);
}
