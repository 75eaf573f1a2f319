using Failover.Core.Leases;

namespace Failover.Core.Tests.Leases;

public sealed class PrimaryLeaseTests
{
    private static readonly ImmutableArray<NodeId> Voters = [A, B, C];

    private static readonly TimeSpan ValidFor = Ms(300);

    private readonly PrimaryLease _hold = new();

    public PrimaryLeaseTests() => _hold.Begin(new(1));

    [Fact]
    public void One_voter_of_three_is_no_majority()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);

        Assert.Null(_hold.HeldUntil(Voters));
    }

    [Fact]
    public void A_majority_holds_as_long_as_its_earliest_heartbeat_counted_from_its_sending()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(B, new(1), At(1_050), ValidFor);

        Assert.Equal(At(1_300), _hold.HeldUntil(Voters));
    }

    [Fact]
    public void Three_claims_less_the_clocks_tolerance_is_the_longest_that_an_answer_is_good_for()
    {
        var options = new LeaseOptions { Interval = Ms(55), Duration = Ms(300) };
        var hold = new PrimaryLease();
        hold.Begin(new(1));
        hold.Granted(A, new(1), At(1_000), options.ValidFor);
        hold.Granted(B, new(1), At(1_000), options.ValidFor);

        Assert.Equal(At(1_075), hold.HeldUntil(Voters));
    }

    [Fact]
    public void The_slowest_minority_does_not_shorten_the_lease()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(B, new(1), At(1_050), ValidFor);
        _hold.Granted(C, new(1), At(1_100), ValidFor);

        Assert.Equal(At(1_350), _hold.HeldUntil(Voters));
    }

    [Fact]
    public void Of_four_voters_three_are_needed()
    {
        ImmutableArray<NodeId> four = [A, B, C, M];
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(B, new(1), At(1_050), ValidFor);
        Assert.Null(_hold.HeldUntil(four));

        _hold.Granted(M, new(1), At(1_100), ValidFor);

        Assert.Equal(At(1_300), _hold.HeldUntil(four));
    }

    [Fact]
    public void An_overtaken_answer_does_not_shorten_a_newer_grant()
    {
        _hold.Granted(A, new(1), At(1_050), ValidFor);
        _hold.Granted(B, new(1), At(1_050), ValidFor);

        _hold.Granted(A, new(1), At(1_000), ValidFor);

        Assert.Equal(At(1_350), _hold.HeldUntil(Voters));
    }

    [Fact]
    public void Grants_of_another_epoch_count_for_nothing()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(B, new(1), At(1_000), ValidFor);

        _hold.Begin(new(2));
        _hold.Granted(A, new(1), At(1_050), ValidFor);
        _hold.Granted(B, new(2), At(1_050), ValidFor);

        Assert.Null(_hold.HeldUntil(Voters));
    }

    [Fact]
    public void An_answer_that_was_under_way_when_the_lease_was_released_counts_for_nothing()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Release(At(1_010));

        _hold.Granted(B, new(1), At(1_000), ValidFor);
        _hold.Granted(C, new(1), At(1_010), ValidFor);
        Assert.Null(_hold.HeldUntil(Voters));

        _hold.Granted(A, new(1), At(1_050), ValidFor);
        _hold.Granted(B, new(1), At(1_050), ValidFor);
        Assert.Equal(At(1_350), _hold.HeldUntil(Voters));
    }

    [Fact]
    public void A_release_in_one_epoch_says_nothing_about_the_next()
    {
        _hold.Release(At(1_010));
        _hold.Begin(new(2));

        _hold.Granted(A, new(2), At(1_010), ValidFor);
        _hold.Granted(B, new(2), At(1_010), ValidFor);

        Assert.Equal(At(1_310), _hold.HeldUntil(Voters));
    }

    [Fact]
    public void A_broken_connection_takes_the_voters_grant_along()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(B, new(1), At(1_000), ValidFor);

        _hold.Forget(B);

        Assert.Null(_hold.HeldUntil(Voters));
    }

    [Fact]
    public void A_grant_of_a_node_that_is_no_voter_counts_for_nothing()
    {
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        _hold.Granted(M, new(1), At(1_000), ValidFor);

        Assert.Null(_hold.HeldUntil(Voters));
    }

    [Fact]
    public void A_holder_without_a_majority_gives_its_grants_back_for_a_while_and_then_claims_anew()
    {
        Assert.False(_hold.Rests(Voters, Ms(300), At(1_000)));
        _hold.Granted(A, new(1), At(1_000), ValidFor);
        Assert.False(_hold.Rests(Voters, Ms(300), At(1_900)));

        Assert.True(_hold.Rests(Voters, Ms(300), At(1_901)));
        _hold.Granted(B, new(1), At(1_901), ValidFor);
        Assert.True(_hold.Rests(Voters, Ms(300), At(2_230)));
        Assert.Null(_hold.HeldUntil(Voters));

        Assert.False(_hold.Rests(Voters, Ms(300), At(2_231)));
    }

    [Fact]
    public void A_holder_with_a_majority_never_rests()
    {
        for (var now = 1_000; now < 5_000; now += 50)
        {
            _hold.Granted(A, new(1), At(now), ValidFor);
            _hold.Granted(B, new(1), At(now), ValidFor);
            Assert.False(_hold.Rests(Voters, Ms(300), At(now)));
        }
    }
}
