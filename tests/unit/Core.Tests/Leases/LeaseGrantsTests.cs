using Failover.Core.Leases;

namespace Failover.Core.Tests.Leases;

/// <summary>For how long a voter keeps what it granted to a process that is gone.</summary>
public sealed class LeaseGrantsTests
{
    private static readonly Incarnation Run = new(1);

    private static readonly LeaseOptions Options = new() { Interval = Ms(50), Duration = Ms(300) };
    private static readonly LeaseTerms Terms = Options.TermsAt(TimeSpan.Zero);

    private readonly LeaseGrants _grants = new(Options, null);

    [Fact]
    public void For_three_claims() => Assert.Equal(Ms(75), KeptAfterDeath());

    [Fact]
    public void A_release_is_not_compared_with_the_clock_of_a_former_holder_that_has_the_same_incarnation()
    {
        Assert.True(_grants.Renew(P0, A, Run, new(1), known: 1, sentAt: At(9_000), Terms, state: null, At(1_000)));
        Assert.True(_grants.Renew(P0, B, Run, new(2), known: 2, sentAt: At(7), Terms, state: null, At(2_000)));

        Assert.True(_grants.Release(P0, B, Run, new(2), sentAt: At(8)));
    }

    private TimeSpan KeptAfterDeath()
    {
        Assert.True(_grants.Renew(P0, A, Run, new(1), known: 1, sentAt: At(7), Terms, state: null, At(1_000)));
        Assert.True(_grants.ProcessGone(A, Run));
        return Assert.Single(_grants.Held(null, At(1_000))).Remaining;
    }
}
