using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Routing;
using Failover.Core.Store;

namespace Failover.Core.Tests.Routing;

/// <summary>The router of node b, whose requests go to the primary on node a.</summary>
public sealed class DeadlineTests
{
    private static readonly Incarnation PrimaryRun = new(7);
    private static readonly RequestOutcome Done = new RequestOutcome.Written(CommandResult.None.Instance, new(1));
    private static readonly RequestOutcome Full = new RequestOutcome.Refused(RefusalKind.Overloaded, "full");

    private readonly Router _router;
    private ClockSample? _heartbeat = new(PrimaryRun, Theirs: At(500_000), Ours: At(0));
    private Instant _now;

    public DeadlineTests()
    {
        _router = new Router(B, new Incarnation(1), _ => true, _ => Position.Zero) { Clocks = new(_ => _heartbeat) };
        Step(new RouterInput.Learned(State(1, ViewOf(1, ReplicaA, ReplicaB))));
    }

    [Fact]
    public void A_forwarded_deadline_passes_first_even_on_a_slow_clock()
    {
        var deadline = Submit(new Write()).AttemptDeadline;

        var slowClockAtTimeout = At(500_000) + (Ms(10_000) * (1 - LeaseOptions.ClockRateTolerance));
        Assert.True(deadline.HasPassed(PrimaryRun, slowClockAtTimeout));
        Assert.False(deadline.HasPassed(PrimaryRun, At(509_000)));
    }

    [Fact]
    public void A_delayed_heartbeat_does_not_shorten_later_deadlines()
    {
        Submit(new Write());
        (_now, _heartbeat) = (At(5_000), new(PrimaryRun, Theirs: At(500_100), Ours: At(5_000)));

        Assert.False(Submit(new Write()).AttemptDeadline.HasPassed(PrimaryRun, At(513_000)));
    }

    [Fact]
    public void Without_heartbeats_the_rejection_of_the_first_attempt_tells_the_clock()
    {
        _heartbeat = null;
        var write = Submit(new Write());
        Assert.True(write.AttemptDeadline.HasPassed(PrimaryRun, At(0)));

        Assert.Empty(Step(new RouterInput.Answered(write.Id, new RequestOutcome.Expired(A, PrimaryRun, At(70)))));

        Assert.IsType<RouterEffect.Ask>(Assert.Single(After(1)));
        Assert.False(write.AttemptDeadline.HasPassed(PrimaryRun, At(9_000)));
    }

    [Fact]
    public void A_late_rejection_by_a_former_primary_says_nothing_about_the_clock_of_the_new_one()
    {
        var write = Submit(new Write());
        Step(new RouterInput.Learned(State(2, ViewOf(2, ReplicaC))));
        var deadline = write.AttemptDeadline;

        // Both nodes count their incarnations, so the numbers can be equal.
        Step(new RouterInput.Answered(write.Id, new RequestOutcome.Expired(A, PrimaryRun, At(900_000))));

        Assert.Equal([new RouterEffect.Ask(C, write)], After(1));
        Assert.Equal(deadline, write.AttemptDeadline);
    }

    [Fact]
    public void The_failure_of_a_retry_does_not_overtake_the_first_reply()
    {
        foreach (
            var failure in (RequestOutcome[])
                [Full, new RequestOutcome.Written(CommandResult.SessionExpired.Instance, new(1))]
        )
        {
            var write = Submit(new Write());
            Assert.IsType<RouterEffect.Ask>(Assert.Single(After(1_000)));

            Assert.Empty(Step(new RouterInput.Answered(write.Id, failure)));

            Assert.Equal(new RoutingResult.Outcome(Done), EndOf(Step(new RouterInput.Answered(write.Id, Done))));
        }
    }

    [Fact]
    public void A_refusal_is_not_reported_while_another_attempt_is_unanswered()
    {
        GivenExecutingPrimary();
        var write = Submit(new Write());
        After(1_000);
        Step(new RouterInput.Answered(write.Id, new RequestOutcome.Refused(RefusalKind.Full, "full")));

        Assert.Equal(
            new RoutingResult.TimedOut("the write may have been applied; one attempt was refused: full"),
            EndOf(After(9_000))
        );
    }

    [Theory]
    [InlineData(RefusalKind.Overloaded, false)]
    [InlineData(RefusalKind.NotEnoughReplicas, false)]
    [InlineData(RefusalKind.StandbySite, false)]
    [InlineData(RefusalKind.Full, true)]
    [InlineData(RefusalKind.Conflict, true)]
    internal void After_a_primary_was_deposed_only_a_refusal_that_follows_deduplication_is_reported(
        RefusalKind kind,
        bool isReported
    )
    {
        GivenExecutingPrimary();
        var write = Submit(new Write());
        Step(new RouterInput.Answered(write.Id, RequestOutcome.NotPrimary.Instance));
        After(1);

        var end = EndOf(Step(new RouterInput.Answered(write.Id, new RequestOutcome.Refused(kind, "no"))));

        Assert.Equal(isReported, end is RoutingResult.Outcome);
    }

    [Fact]
    public void A_late_refusal_does_not_cover_the_attempt_that_was_sent_after_it()
    {
        GivenExecutingPrimary();
        var write = Submit(new Write());
        After(1_000);
        Step(new RouterInput.Answered(write.Id, RequestOutcome.NotPrimary.Instance));

        var end = EndOf(Step(new RouterInput.Answered(write.Id, new RequestOutcome.Refused(RefusalKind.Full, "full"))));

        Assert.IsType<RoutingResult.TimedOut>(end);
    }

    [Fact]
    public void The_failure_of_the_only_attempt_is_reported_at_once()
    {
        var write = Submit(new Write());

        Assert.Equal(new RoutingResult.Outcome(Full), EndOf(Step(new RouterInput.Answered(write.Id, Full))));
    }

    [Fact]
    public void A_disconnect_is_passed_on_to_the_primary_that_may_have_queued_the_request()
    {
        var pop = Submit(new Write(isBlocking: true));

        pop.HasLeft = true;

        Assert.IsType<RouterEffect.Ask>(Assert.Single(Step(new RouterInput.ClientDisconnected(pop))));
        Assert.True(pop.IsAbandoned);
    }

    [Fact]
    public void After_a_failover_an_abandoned_pop_is_dropped_and_another_write_is_retried()
    {
        var (pop, other) = (Submit(new Write(isBlocking: true)), Submit(new Write()));
        pop.HasLeft = other.HasLeft = true;

        var effects = Step(new RouterInput.Learned(State(2, ViewOf(2, ReplicaC))));

        Assert.Same(pop, Assert.Single(effects.OfType<RouterEffect.End>()).Request);
        Assert.Equal(new RouterEffect.Ask(C, other), Assert.Single(effects.OfType<RouterEffect.Ask>()));
    }

    private void GivenExecutingPrimary() =>
        Step(new RouterInput.Learned(State(2, ViewOf(1, ReplicaA, ReplicaB)) with { Level = ProtocolLevel.Newest }));

    private static RoutingResult EndOf(List<RouterEffect> effects) =>
        Assert.IsType<RouterEffect.End>(Assert.Single(effects)).Answer;

    private Write Submit(Write write)
    {
        Assert.Equal([new RouterEffect.Ask(A, write)], Step(new RouterInput.Submitted(write)));
        return write;
    }

    private List<RouterEffect> After(double milliseconds)
    {
        _now += Ms(milliseconds);
        return Step(RouterInput.DeadlineReached.Instance);
    }

    private List<RouterEffect> Step(RouterInput input)
    {
        List<RouterEffect> effects = [];
        _router.Step(input, _now, effects);
        return effects;
    }

    private sealed class Write(bool isBlocking = false) : PendingRequest(RequestKind.Write, P0, Ms(10_000))
    {
        public bool HasLeft { get; set; }

        internal override bool NeedsClient => isBlocking;

        internal override bool HasClientLeft() => HasLeft;
    }
}
