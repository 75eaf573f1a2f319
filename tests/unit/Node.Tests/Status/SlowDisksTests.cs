using Failover.Core.Voting;
using Failover.Node.Status;

namespace Failover.Node.Tests.Status;

public sealed class SlowDisksTests : HealthStories
{
    private Diagnosis Diagnosis => Evidence.Diagnose(new(0))!;

    [Fact]
    public void A_late_failover_names_the_slow_voters()
    {
        Down("a");
        Syncs("b", 512);
        Syncs("m", 230);

        Assert.Equal(
            new Diagnosis(
                OutageCause.NoPrimary,
                "the primary a is unreachable, and a disk sync takes 500 ms or more on b, and 200 ms or more on m",
                "check the disks of b and m"
            ),
            Diagnosis
        );
    }

    [Fact]
    public void A_paused_failover_is_not_blamed_on_disks()
    {
        Down("a");
        State = State with { Paused = true };
        var fast = Diagnosis;

        Syncs("b", 500);

        Assert.Equal(fast, Diagnosis);
    }

    [Fact]
    public void Stalled_writes_name_a_slow_replica_and_not_its_connections()
    {
        Reports("a", r => r with { Unavailability = UnavailabilityCause.Stalled });
        Syncs("b", 1_400);

        Assert.Equal(
            new Diagnosis(
                OutageCause.Stalled,
                "writes are not committing on the primary a, and a disk sync takes 1000 ms or more on b",
                "check the disk of b"
            ),
            Diagnosis
        );
    }

    [Fact]
    public void A_slow_voter_is_blamed_for_a_stall_only_if_a_majority_needs_it()
    {
        Reports("a", r => r with { Unavailability = UnavailabilityCause.Stalled });
        var fast = Diagnosis;

        Syncs("m", 500);
        Assert.Equal(fast, Diagnosis);

        Down("b");
        Assert.Equal("check the disk of m", Diagnosis.Advice);
    }

    [Fact]
    public void The_notice_names_live_nodes_with_slow_disks()
    {
        Syncs("m", 99);
        Assert.Empty(new SlowDisks(Evidence.PeerStatuses).Notices);

        Syncs("a", 500);
        Syncs("b", 500);
        Down("b");

        Assert.Equal(
            ["a disk sync takes 500 ms or more on a, which delays writes and failovers"],
            new SlowDisks(Evidence.PeerStatuses).Notices
        );
    }

    private void Syncs(string node, int milliseconds) =>
        NodeReports(node, report => report with { SyncTime = TimeSpan.FromMilliseconds(milliseconds) });
}
