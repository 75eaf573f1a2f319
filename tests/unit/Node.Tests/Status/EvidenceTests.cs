using Failover.Core.Voting;

namespace Failover.Node.Tests.Status;

public sealed class EvidenceTests : HealthStories
{
    [Theory]
    [InlineData(0, "a")]
    [InlineData(100, "b")]
    [InlineData(200, "a")]
    public void A_full_store_names_the_replica_with_the_least_memory(long standbyLimit, string named)
    {
        Reports("a", r => r with { Unavailability = UnavailabilityCause.Full });
        NodeReports("a", r => r with { DataLimit = 200 });
        NodeReports("b", r => r with { DataLimit = standbyLimit });

        Assert.Contains($"full on {named},", Evidence.Diagnose(new(0))!.Reason, StringComparison.Ordinal);
    }

    private Diagnosis Diagnosis => Assert.IsType<Diagnosis>(Evidence.Diagnose(new(0)));

    [Fact]
    public void A_lost_standby_is_no_outage()
    {
        Down("b");

        Assert.Null(Evidence.Diagnose(new(0)));
    }

    [Theory]
    [InlineData("a b", "start a, the only node with every acknowledged write")]
    [InlineData("b m", "start b or m")]
    [InlineData("a b m", "start a, the only node with every acknowledged write; a majority needs 2 of a, b and m")]
    [InlineData(
        "a",
        "start a, the only node with every acknowledged write; if that data is permanently lost, run `failover failover --accept-data-loss`"
    )]
    public void Advice_follows_the_in_sync_set(string down, string advice)
    {
        ChangeViews(view => view with { InSync = [Replica("a")] });
        Down(down.Split(' '));

        Assert.Equal(advice, Diagnosis.Advice);
    }

    [Fact]
    public void A_partition_without_any_live_replica_needs_an_empty_node_before_a_forced_failover()
    {
        ChangeViews(view => view with { InSync = [Replica("a")] });
        Down("a");
        NodeReports("b", r => r with { Replicas = [] });

        Assert.Equal(
            "start a, the only node with every acknowledged write; if that data is permanently lost, "
                + "start a with an empty data directory and run `failover failover --accept-data-loss`",
            Diagnosis.Advice
        );
    }

    [Fact]
    public void Advice_names_what_keeps_the_standby_from_taking_over()
    {
        Down("a");
        Assert.Equal("b is in sync: wait for the failover, or force it with `failover failover`", Diagnosis.Advice);

        State = State with { Maintenance = [new("b")] };
        Assert.Equal("b is in sync but in maintenance: run `failover maintenance disable b`", Diagnosis.Advice);

        State = State with { Paused = true };
        Assert.Equal("automatic failover is paused: run `failover resume` to promote b", Diagnosis.Advice);

        Reports("b", r => r with { Fault = "EIO" });
        Assert.Equal("no in-sync replica is healthy: repair or restart a or b", Diagnosis.Advice);
    }

    [Fact]
    public void The_recovery_wait_names_the_awaited_node_and_the_way_out()
    {
        Down("a");
        Reports("b", r => r with { IsUnconfirmed = true });

        Assert.Equal(
            new(
                OutageCause.RecoveryWait,
                "recovery is waiting up to 30 s for a, because b restarted and may have lost writes",
                "start a, or accept that risk and skip the wait with `failover failover`"
            ),
            Diagnosis
        );
    }

    [Fact]
    public void One_empty_voter_needs_both_others_and_two_need_an_operator()
    {
        NodeReports("a", r => r with { HasNoVotes = true });
        Down("m");
        Assert.Equal((OutageCause.NoMajority, "start m"), (Diagnosis.Cause, Diagnosis.Advice));

        NodeReports("b", r => r with { HasNoVotes = true });
        Assert.Equal(OutageCause.VotersLost, (Evidence with { State = null }).Diagnose(new(0))?.Cause);
    }

    [Fact]
    public void The_voters_of_a_new_formation_have_lost_nothing()
    {
        foreach (var voter in State.Voters)
            NodeReports(voter.Value, r => r with { HasNoVotes = true, Formation = null });

        Assert.Null((Evidence with { State = null }).Diagnose(new(0)));
    }

    [Theory]
    [InlineData("NoLease", "no-lease", true)]
    [InlineData("Stalled", "stalled", false)]
    [InlineData("TooFewInSync", "min-in-sync", false)]
    [InlineData("Full", "full", false)]
    public void A_primarys_obstacle_is_the_cause(string unavailability, string cause, bool blocksReads)
    {
        Reports("a", r => r with { Unavailability = Enum.Parse<UnavailabilityCause>(unavailability) });

        Assert.Equal((cause, blocksReads), (HealthMessages.Name(Diagnosis.Cause), Diagnosis.BlocksReads));
    }

    [Fact]
    public void A_primary_that_is_alive_may_be_stuck()
    {
        Reports("a", r => r with { Role = ReplicaRole.Promoting });
        Assert.Equal("a has not completed its promotion", Diagnosis.Reason);

        Reports("a", r => r with { Idle = TimeSpan.FromSeconds(3), Fault = "its disk is not responding" });
        Assert.Equal("the primary a hangs (its disk is not responding)", Diagnosis.Reason);
    }

    [Fact]
    public void A_following_site_needs_no_lease()
    {
        Assert.NotNull((Evidence with { HoldsSiteLease = false }).Diagnose(new(0)));

        ChangeViews(view => view with { Follows = true });

        Assert.Null((Evidence with { HoldsSiteLease = false }).Diagnose(new(0)));
    }

    [Fact]
    public void Settings_differ_only_among_the_nodes_that_report_them()
    {
        NodeReports("a", r => r with { Settings = r.Settings.Add("same", "1").Add("lease", "300 ms") });
        NodeReports("b", r => r with { Settings = r.Settings.Add("same", "1").Add("lease", "900 ms") });

        Assert.Equal(
            ["lease differs: 300 ms on a; 900 ms on b"],
            SettingDifferences.Of(Evidence.PeerStatuses.Values.Select(s => s.Report!))
        );
    }
}
