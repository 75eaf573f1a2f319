using Failover.Core.Detection;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

public sealed class TimingTests : VoterStories
{
    public TimingTests() => GivenPrimary();

    [Theory]
    [InlineData(1, 34)]
    [InlineData(80, 184)]
    [InlineData(400, 500)] // More would have to be recorded in the register first.
    public void The_claim_follows_the_round_trip(int roundTrip, int validFor)
    {
        for (var i = 0; i < 3; i++)
            RepliesAfter(roundTrip);

        Assert.Equal(Ms(roundTrip), Voter.StatusOf(B, Now)?.RoundTrip);
        Assert.Equal(validFor, (int)NextBeat().Terms.ValidFor.TotalMilliseconds);
    }

    [Fact]
    public void A_burst_of_replies_after_a_pause_is_no_slow_network()
    {
        for (var i = 0; i < 5; i++)
            RepliesAfter(1);
        Now += Ms(1_000);
        for (var age = 1_000; age > 500; age -= 10)
            Grants(B, Now - Ms(age));

        Assert.Equal(Ms(1), Voter.StatusOf(B, Now)?.RoundTrip);
    }

    [Fact]
    public void A_peer_is_suspected_by_its_own_interval()
    {
        Hears(Of(B) with { Timing = new NodeTiming(Ms(500), 7, Ms(3_000)) }, LinkB);

        Assert.Equal(Verdict.Alive, Voter.StatusOf(B, Now + Ms(3_999))?.Verdict);
        Assert.Equal(Verdict.Suspected, Voter.StatusOf(B, Now + Ms(4_000))?.Verdict);
    }

    [Theory]
    [InlineData(9_000, 1)]
    [InlineData(10_400, 0)]
    [InlineData(11_000, 1)]
    public void A_peer_whose_clock_rate_is_off_raises_a_warning(int elapsedThere, int warnings)
    {
        Step(
            new VoterInput.LeaseResponsesReceived(new LeaseResponses(B, Now, []) { Run = new(1), AnsweredAt = At(0) })
        );
        Now += Ms(10_000);
        Step(
            new VoterInput.LeaseResponsesReceived(
                new LeaseResponses(B, Now, []) { Run = new(1), AnsweredAt = At(elapsedThere) }
            )
        );

        Assert.Equal(warnings, NextBeat().Report.Warnings.Length);
    }

    [Fact]
    public void A_forked_register_raises_a_warning()
    {
        var first = State(1, ViewOf(1, ReplicaA, ReplicaB));
        Commits(first.Next(SignedByM, DecisionKind.Paused));
        Assert.Empty(NextBeat().Report.Warnings);

        Commits(first.Next(SignedByM, DecisionKind.Failover).Next(SignedByM, DecisionKind.InSyncAdded));

        Assert.Contains(
            "two conflicting histories",
            Assert.Single(NextBeat().Report.Warnings),
            StringComparison.Ordinal
        );
    }

    private void RepliesAfter(int milliseconds)
    {
        Now += Ms(milliseconds);
        Hears(Of(B), LinkB);
        Grants(B, Now - Ms(milliseconds));
    }

    private Heartbeat NextBeat() => After(25).OfType<VoterEffect.Beat>().Single().Heartbeat;
}
