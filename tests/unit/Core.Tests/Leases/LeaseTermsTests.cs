using Failover.Core.Leases;

namespace Failover.Core.Tests.Leases;

public sealed class LeaseTermsTests
{
    private static readonly FormationState Current = State(1, ViewOf(1, ReplicaA, ReplicaB));
    private static readonly FormationState Successor = State(2, ViewOf(2, ReplicaB));

    [Fact]
    public void Neither_shorter_terms_nor_a_closed_port_end_a_grant_that_is_still_relied_on()
    {
        var grants = new LeaseGrants(new LeaseOptions(), unknownSince: null);
        grants.Renew(P0, A, new(1), new(1), 1, At(0), new LeaseTerms(Ms(1_000), Ms(5_000)), Current, At(0));
        Assert.Equal(Ms(5_500), grants.Blocks(Successor, Current, At(0))?.Remaining);

        grants.Renew(P0, A, new(1), new(1), 1, At(100), new LeaseTerms(Ms(30), Ms(300)), Current, At(100));
        grants.ProcessGone(A, new(1));

        Assert.Equal(Ms(1_000), grants.Blocks(Successor, Current, At(100))?.Remaining);
    }

    [Fact]
    public void A_restarted_voter_honours_a_limit_that_it_never_stored()
    {
        var grants = new LeaseGrants(new LeaseOptions(), unknownSince: At(0));
        var successor = Successor with { Limits = Successor.Limits.Add(A, Relies(2_000)) };

        Assert.Equal(Ms(1_200), grants.Blocks(successor, Current, At(1_000))?.Remaining);
        Assert.Null(grants.Blocks(successor, Current, At(2_200)));
    }

    [Fact]
    public void A_higher_limit_is_usable_only_once_it_is_committed()
    {
        var recorder = new LimitRecorder(default, At(0));
        Assert.Equal(Relies(600), recorder.Review(Relies(400), default, At(0)));
        recorder.Ended(isCommitted: false);
        Assert.Equal(default, recorder.Usable);

        Assert.Equal(Relies(600), recorder.Review(Relies(400), default, At(10)));
        recorder.Ended(isCommitted: true);
        Assert.Equal(Relies(600), recorder.Usable);
    }

    [Fact]
    public void A_limit_is_lowered_after_its_last_use_has_expired_and_given_up_before_the_proposal()
    {
        var recorder = new LimitRecorder(Relies(10_000), At(0));

        Assert.Null(recorder.Review(default, Relies(10_000), At(10_999)));
        Assert.Equal(Relies(0), recorder.Review(default, Relies(10_000), At(11_000)));
        Assert.Equal(Relies(0), recorder.Usable);
    }

    [Fact]
    public void A_limit_that_the_register_has_deleted_is_unusable_until_it_is_recorded_again()
    {
        var recorder = new LimitRecorder(Relies(600), At(0));

        Assert.Equal(Relies(600), recorder.Review(Relies(400), current: default, At(10)));
        Assert.Equal(default, recorder.Usable);
    }

    private static NodeLimits Relies(int milliseconds) => new(Ms(milliseconds), default, default);
}
