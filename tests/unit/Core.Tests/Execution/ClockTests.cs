using Failover.Core.Execution;
using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

public sealed class ClockTests : ExecutionStories
{
    private const long Day = TimeSpan.TicksPerDay;

    private static readonly Command Lock = new Command.Put("k", "1", Ttl: Ms(10_000));

    private TimeSpan? Remaining => Replica.Find("k")?.Ttl;

    [Fact]
    public void A_key_is_readable_until_its_deadline_and_absent_once_a_later_time_is_committed()
    {
        GivenLocked();

        Now += Ms(10_000);
        Replies(["1"], Submits("?"));
        Now += Ms(1);
        Replies([], Submits("?"));
        Assert.Null(Remaining);
        Replies(["0"], Commits());
        Assert.Equal(0, Replica.Count);
    }

    [Fact]
    public void A_renewal_in_flight_keeps_its_key_visible()
    {
        GivenRenewalInFlightAtTheDeadline();

        Replies([], Submits("?"));
        Replies(["Stored"], Commits());
        Replies(["1"], Commits());
    }

    [Fact]
    public void Reads_wait_for_a_stamp_even_with_too_few_replicas_in_sync()
    {
        Options = Options with { MinInSync = 2 };
        GivenRenewalInFlightAtTheDeadline();
        Enters(ViewOf(1, ReplicaA));

        Replies([], Submits("?"));
        Commits();
        Replies(["1"], Commits());
    }

    [Fact]
    public void A_primary_that_hands_over_does_not_report_an_uncommitted_expiry()
    {
        GivenRenewalInFlightAtTheDeadline();
        Holds(lease: null);
        Submits("?");
        SwitchesOver(9);

        Replies([], Holds(300));
    }

    [Fact]
    public void The_clock_starts_once_even_if_the_first_batch_logs_nothing()
    {
        GivenPrimary(ReplicaB);
        Submits(new Command.Put("k", "1"), Session(1));
        Commits();
        Enters(ViewOf(1, ReplicaA, ReplicaB));
        Submits(new Command.Put("k", "1"), Session(1));

        var told = After(1_000)
            .OfType<ReplicaEffect.Send>()
            .Select(send => send.Message)
            .OfType<ReplicaMessage.Replicate>()
            .Single();

        Assert.Equal(told.Clock, Assert.IsType<Command.Effects>(Logged(Submits(Lock))[0].Command).Time);
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(-Day)]
    public void A_failover_continues_the_primarys_clock_whatever_the_wall_clocks_say(long error)
    {
        var (entries, clock) = (GivenLocked(), Replica.Time);
        GivenStandby();
        Replica.Wall = new(error, error, error);
        Receives(
            B,
            new ReplicaMessage.Replicate(new(1), Pos(1, 1), [.. entries], 2) { Clock = clock + Ms(1_000).Ticks }
        );

        Now += Ms(3_000);
        Enters(ViewOf(2, ReplicaA));
        Commits();

        Assert.Equal(Ms(6_000), Remaining);
    }

    [Theory]
    [InlineData(0, 0, 6_100)]
    [InlineData(0, Day, 6_100)]
    [InlineData(-Day, 0, 10_000)]
    public void A_full_outage_counts_only_as_far_as_the_wall_clocks_agree(long low, long high, int remaining)
    {
        var entries = GivenLocked();

        Now += Ms(4_000);
        Restarts(entries, new WallClock(Own: low + high, low, high));

        Assert.Equal(Ms(remaining), Remaining);
    }

    [Fact]
    public void A_wall_clock_that_was_behind_before_an_outage_does_not_lengthen_it()
    {
        GivenExecuting();
        Replica.Wall = new WallClock(Own: -Day, Low: -Day, High: 0);

        Restarts(Logged(Submits(Lock)), default(WallClock));

        Assert.Equal(Ms(10_000), Remaining);
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(-Day)]
    public void An_idle_primary_logs_a_step_of_the_wall_clocks_so_that_it_is_no_part_of_a_later_outage(long step)
    {
        var (entries, corrected) = (GivenLocked(), new WallClock(step, step, step));
        Replica.Wall = corrected;

        var stamp = Assert.Single(Logged(After(1_000)));
        Commits();
        Assert.Empty(Logged(After(1_000)));
        Restarts([.. entries, stamp], corrected);

        Assert.Equal(Ms(8_100), Remaining);
    }

    [Fact]
    public void A_restarted_primary_waits_for_the_wall_time()
    {
        var entries = GivenLocked();
        Now += Ms(60_000);
        Restarts(entries, wall: null);
        Replies([], Submits("?"));

        Replica.Wall = default(WallClock);
        Flushes();

        Replies(["0"], Commits());
    }

    private LogEntry[] GivenLocked()
    {
        GivenExecuting();
        var entries = Logged(Submits(Lock));
        Commits();
        return entries;
    }

    private void GivenRenewalInFlightAtTheDeadline()
    {
        GivenLocked();
        Now += Ms(9_999);
        Submits(Lock);
        Now += Ms(2);
    }
}
