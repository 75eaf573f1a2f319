using Failover.Core.Detection;

namespace Failover.Core.Tests.Detection;

public sealed class SlowNodeDetectorTests
{
    private static readonly LatencyReport Healthy = Syncs(1);

    private readonly SlowNodeDetector _detector = new(probation: Ms(10_000));
    private Instant _now;

    private NodeId[] Outliers => [.. _detector.SlowNodes.Where(slow => slow.Value.IsOutlier).Select(slow => slow.Key)];

    [Fact]
    public void A_disk_that_stays_much_slower_than_all_others_makes_an_outlier()
    {
        Reports(1_500, Healthy, Syncs(2), Syncs(200));
        Assert.Empty(_detector.SlowNodes);

        Reports(250, Healthy, Syncs(2), Syncs(200));

        Assert.Equal(
            new Slowness("a disk sync takes 200 ms; its peers need at most 2 ms", true),
            _detector.SlowNodes[C]
        );
    }

    [Theory]
    [InlineData(0.2, 0.2, 19)]
    [InlineData(19, 19, 75)]
    [InlineData(1, 90, 90)]
    public void A_disk_below_the_floor_or_near_that_of_a_peer_is_not_slow(double a, double b, double c)
    {
        Reports(20_000, Syncs(a), Syncs(b), Syncs(c));

        Assert.Empty(_detector.SlowNodes);
    }

    [Fact]
    public void A_node_is_slow_if_only_its_own_links_are_all_delayed()
    {
        var (delayed, prompt) = (Healthy with { AddedDelay = Ms(60) }, Healthy with { AddedDelay = Ms(1) });
        Reports(5_000, delayed, delayed, delayed);
        Assert.Empty(Outliers);

        Reports(2_250, delayed, prompt, prompt);

        Assert.Equal([A], Outliers);
    }

    [Fact]
    public void Equally_slow_disks_make_no_outlier()
    {
        Reports(5_000, Healthy, Healthy, Healthy);

        Reports(5_000, Syncs(200), Syncs(200), Syncs(200));

        Assert.Empty(Outliers);
        Assert.Equal([A, B, C], _detector.SlowNodes.Keys.Order());
    }

    [Fact]
    public void Idle_peers_are_no_measure()
    {
        var idle = Healthy with { Sync = null };
        Reports(1_000, Healthy, Healthy, Healthy);
        Reports(3_000, idle, idle, idle);

        Reports(5_000, idle, idle, Syncs(50));

        Assert.Empty(_detector.SlowNodes);
    }

    [Fact]
    public void Single_pauses_do_not_add_up()
    {
        for (var i = 0; i < 10; i++)
        {
            Reports(250, Healthy, Healthy, new(Ms(3_000), Paused: Ms(1_000), []));
            Reports(250, Healthy, Healthy, Healthy);
        }

        Assert.Empty(_detector.SlowNodes);
    }

    [Fact]
    public void A_throttled_process_is_an_outlier_unless_its_peers_are_paused_too()
    {
        var (busy, throttled) = (Healthy with { Paused = Ms(250) }, Healthy with { Paused = Ms(800) });
        Reports(5_000, busy, Healthy, throttled);
        Assert.Empty(Outliers);

        Reports(2_000, Healthy, Healthy, throttled);
        Assert.Equal([C], Outliers);
    }

    [Fact]
    public void A_follower_is_compared_with_the_other_followers_of_its_primary()
    {
        Reports(5_000, Healthy with { Acks = [new(C, Ms(60))] }, Healthy, Healthy);
        Assert.Empty(Outliers);

        Reports(2_000, Healthy with { Acks = [new(B, Ms(2)), new(C, Ms(60))] }, Healthy, Healthy);
        Assert.Equal([C], Outliers);
    }

    [Fact]
    public void The_only_node_that_stores_on_disk_is_not_slow_for_that()
    {
        var inMemory = Healthy with { Sync = null };

        Reports(5_000, inMemory with { Acks = [new(B, Ms(1)), new(C, Ms(45))] }, inMemory, Syncs(25));

        Assert.Empty(_detector.SlowNodes);
    }

    [Fact]
    public void Probation_doubles_with_each_relapse()
    {
        foreach (var probation in (int[])[10_000, 20_000, 40_000])
        {
            Reports(30_000, Healthy, Healthy, Syncs(50));

            Reports(probation - 250, Healthy, Healthy, Healthy);
            Assert.Equal([C], Outliers);
            Reports(250, Healthy, Healthy, Healthy);
            Assert.Empty(Outliers);
        }
    }

    [Fact]
    public void An_outlier_is_recovering_from_its_first_normal_report_until_two_slow_ones_in_a_row()
    {
        Reports(2_000, Healthy, Healthy, Syncs(200));
        Assert.False(_detector.SlowNodes[C].IsRecovering);

        Reports(250, Healthy, Healthy, Healthy);
        Assert.True(_detector.SlowNodes[C].IsRecovering);
        Reports(250, Healthy, Healthy, Syncs(200));
        Assert.True(_detector.SlowNodes[C].IsRecovering);

        Reports(250, Healthy, Healthy, Syncs(200));
        Assert.False(_detector.SlowNodes[C].IsRecovering);
    }

    [Fact]
    public void Pauses_are_measured_by_the_lateness_of_a_timer()
    {
        var meter = new PauseMeter(At(0));
        foreach (var lateness in (int[])[1, 100, 14, 0, 0, 50])
            meter.Tick(Ms(lateness));

        Assert.Equal(Ms(600), meter.Take(At(250)));
        Assert.Equal(TimeSpan.Zero, meter.Take(At(500)));
    }

    private static LatencyReport Syncs(double milliseconds) => new(Ms(milliseconds), TimeSpan.Zero, []);

    private void Reports(double milliseconds, LatencyReport a, LatencyReport b, LatencyReport c)
    {
        for (var end = _now + Ms(milliseconds); _now < end; )
        {
            _now += SlowNodeDetector.ReportEvery;
            _detector.Observe(A, a, _now);
            _detector.Observe(B, b, _now);
            _detector.Observe(C, c, _now);
            _detector.Review(_now);
        }
    }
}
