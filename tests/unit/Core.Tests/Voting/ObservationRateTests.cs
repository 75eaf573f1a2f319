using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>How often the voter repeats an unchanged observation to the monitor.</summary>
public sealed class ObservationRateTests : VoterStories
{
    private const int Seconds = 10;
    private const int StepMilliseconds = 25;

    public ObservationRateTests()
    {
        GivenStarted(formation: Formation);
        Posts(ReplicaRole.Standby);
    }

    [Fact]
    public void An_idle_formation_is_reported_once_a_second() =>
        Assert.Equal(1, ReportsPerSecond(() => Hears(Of(C), LinkC)), tolerance: 0.2);

    [Fact]
    public void A_silent_peer_keeps_the_full_rate()
    {
        Hears(Of(C), LinkC);

        Assert.Equal(4, ReportsPerSecond(() => []), tolerance: 0.5);
    }

    [Fact]
    public void Writes_keep_the_full_rate()
    {
        var index = 7;

        var rate = ReportsPerSecond(() =>
        {
            NodeStatus.Post(NodeStatus.Of(P0)! with { Last = Pos(1, ++index) });
            return Hears(Of(C), LinkC);
        });

        Assert.Equal(4, rate, tolerance: 0.5);
    }

    /// <returns>The steady rate of observations of b, which is alive and does not change.</returns>
    private double ReportsPerSecond(Func<ImmutableArray<VoterEffect>> eachStep)
    {
        CountReports(eachStep);
        return (double)CountReports(eachStep) / Seconds;
    }

    private int CountReports(Func<ImmutableArray<VoterEffect>> eachStep)
    {
        List<VoterEffect> effects = [];
        for (var end = Now + TimeSpan.FromSeconds(Seconds); Now < end; )
        {
            // Otherwise the replica would count as hung, and its report would keep changing.
            NodeStatus.Post(NodeStatus.Of(P0)! with { ActiveAt = Now });
            effects.AddRange([.. Hears(Of(B), LinkB), .. eachStep()]);
            // A late timer would end the idle state.
            for (var elapsed = 0; elapsed < StepMilliseconds; elapsed++)
                effects.AddRange(After(1));
        }

        return effects.OfType<VoterEffect.Observed>().Count(observed => observed.Node == B);
    }
}
