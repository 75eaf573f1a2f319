using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

public sealed class IdleHeartbeatTests : VoterStories
{
    private static readonly ReplicaReport Leading = new(
        P0,
        ReplicaB,
        ReplicaRole.Primary,
        new(1),
        Pos(1, 7),
        7,
        Released: false,
        TimeSpan.Zero,
        Fault: null
    );

    private readonly List<Instant> _beats = [];
    private Instant? _suspectedAt;

    [Fact]
    public void An_idle_primary_claims_half_as_often_and_keeps_its_lease()
    {
        GivenPrimary();
        Assert.Equal(Ms(12.5), Lead(500).Max());
        Lead(1000);

        Assert.Equal([Ms(25)], Lead(500).Distinct());
        Assert.True(Lease.HeldUntil > Voter.NextDeadline);
    }

    [Fact]
    public void A_write_restores_the_full_rate()
    {
        GivenPrimary();
        Lead(1500);

        NodeStatus.Post(NodeStatus.Of(P0)! with { Last = Pos(1, 8) });

        Assert.Equal([Ms(12.5)], Lead(500).Distinct());
    }

    [Theory]
    [InlineData(5, 0)]
    [InlineData(0, 5)]
    public void Delays_that_threaten_the_lease_keep_the_full_rate(int lateness, int roundTrip)
    {
        GivenPrimary();
        Lead(1500, lateness, roundTrip);

        Assert.Equal([Ms(12.5 + lateness)], Lead(500, lateness, roundTrip).Distinct());
    }

    [Fact]
    public void An_idle_standby_sends_a_heartbeat_with_every_second_reply()
    {
        GivenStandby();
        Follow(claims: 60);
        _beats.Clear();

        Follow(claims: 20);

        Assert.Equal([Ms(50)], Gaps().Distinct());
    }

    [Fact]
    public void Only_an_idle_peer_gets_fewer_replies()
    {
        GivenStarted(formation: Formation);
        Replies(gap: 50);

        Assert.Equal(5, Replies(gap: 50));
        Assert.Equal(20, Replies(gap: 25));

        int Replies(int gap)
        {
            var (report, replies) = (Of(B) with { Timing = new(Ms(25), 7, Ms(1000)) }, 0);
            for (var end = Now + Ms(2000); Now < end; )
            {
                RunTimersUntil(Now + Ms(gap));
                var heartbeat = new Heartbeat(report, Now) { Terms = new(Ms(34), Ms(200)) };
                replies += Step(new VoterInput.HeartbeatReceived(heartbeat, LinkB)).OfType<VoterEffect.Vote>().Count();
            }

            return replies;
        }
    }

    [Theory]
    [InlineData(60)]
    [InlineData(61)]
    public void An_idle_standby_suspects_a_silent_primary_within_an_interval_of_the_limit(int claims)
    {
        GivenStandby();
        Follow(claims);
        var heardAt = Now;

        RunTimersUntil(Now + Ms(500));

        Assert.InRange(_suspectedAt!.Value - heardAt, Ms(200), Ms(225));
    }

    [Theory]
    [InlineData(25, 7, 62.5)]
    [InlineData(25, 6, 25)]
    [InlineData(1000, 7, 1000)]
    public void Only_a_short_interval_with_enough_misses_is_stretched(int interval, int misses, double gap)
    {
        var options = new VoterOptions
        {
            Self = A,
            Incarnation = Run,
            Voters = ImmutableArray.Create(A),
            Lease = new LeaseOptions { Interval = Ms(interval) },
            Detection = new DetectionOptions { Interval = Ms(interval), Misses = misses },
        };
        var schedule = new HeartbeatSchedule(options, At(0));

        schedule.Advance(validFor: null, Now);

        Assert.Equal(Ms(gap), schedule.Next - Now);
    }

    private void GivenStandby()
    {
        GivenStarted(formation: Formation);
        Posts(ReplicaRole.Standby);
    }

    /// <returns>The times between its heartbeats.</returns>
    private TimeSpan[] Lead(int milliseconds, int lateness = 0, int roundTrip = 0)
    {
        _beats.Clear();
        for (var end = Now + Ms(milliseconds); Now < end; )
        {
            if (Voter.NextDeadline > Now)
                Now = Voter.NextDeadline + Ms(lateness);
            foreach (var beat in Record(Step(VoterInput.DeadlineReached.Instance)))
            {
                Now += Ms(roundTrip);
                Grants(B, beat.Heartbeat.SentAt);
            }
        }

        return Gaps();
    }

    private void Follow(int claims)
    {
        for (var i = 0; i < claims; i++)
        {
            RunTimersUntil(Now + Ms(25));
            Record(Hears(Of(B, replicas: Leading), LinkB));
        }
    }

    private void RunTimersUntil(Instant end)
    {
        while (Voter.NextDeadline <= end)
        {
            Now = Voter.NextDeadline > Now ? Voter.NextDeadline : Now;
            Record(Step(VoterInput.DeadlineReached.Instance));
        }

        Now = end;
    }

    private VoterEffect.Beat[] Record(ImmutableArray<VoterEffect> effects)
    {
        if (effects.OfType<VoterEffect.Observed>().Any(seen => seen.Assessment.Verdict == Verdict.Suspected))
            _suspectedAt ??= Now;
        VoterEffect.Beat[] beats = [.. effects.OfType<VoterEffect.Beat>()];
        _beats.AddRange(beats.Select(beat => beat.Heartbeat.SentAt));
        return beats;
    }

    private TimeSpan[] Gaps() => [.. _beats.Zip(_beats.Skip(1), (first, second) => second - first)];
}
