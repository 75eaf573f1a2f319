using Failover.Core.Execution;
using Failover.Core.Voting;

namespace Failover.Core.Tests.Voting;

/// <summary>The true wall time equals the monotonic clock here, so the true offset is zero.</summary>
public sealed class WallClockAgreementTests
{
    private const int Hour = 3_600_000;

    private readonly WallClockAgreement _clocks = new(A, Ms(2_000));
    private long _now = 10 * Hour;

    private WallClock? Agreed => _clocks.Agree(isOnlyVoter: false, At(_now));

    [Theory]
    [InlineData(0, 0, new[] { Hour, 0, 0 })]
    [InlineData(0, 0, new[] { 0, -Hour, 0 })]
    [InlineData(0, 0, new[] { 0, 0, 0, Hour })]
    [InlineData(0, Hour, new[] { Hour, 0 })]
    [InlineData(-Hour, 0, new[] { 0, -Hour })]
    public void One_wrong_clock_is_outvoted_or_widens_the_bounds(int low, int high, int[] errors)
    {
        foreach (var (node, error) in new[] { A, B, C, M }.Zip(errors))
            Reads(node, error);

        Bounds(low, high);
    }

    [Fact]
    public void Only_a_sole_voter_trusts_its_own_clock()
    {
        Reads(A, Hour);

        Assert.Null(Agreed);
        Assert.NotNull(_clocks.Agree(isOnlyVoter: true, At(_now)));
    }

    [Theory]
    [InlineData(Hour, 300, 0, 0, 300)]
    [InlineData(-Hour, 0, 300, -300, 0)]
    public void Delay_in_either_direction_only_widens_the_bounds(int error, int there, int back, int low, int high)
    {
        Reads(A, error);
        Reads(B, 0, there, back);
        Reads(C, 0, there, back);

        Bounds(low, high);
    }

    [Fact]
    public void Jitter_and_a_slow_reply_change_nothing()
    {
        Reads(A, 0);
        Reads(B, 0, 1, 1);
        var first = Agreed;

        foreach (var delay in new[] { 2, 0, 3, 1, 30, 1 })
        {
            Reads(B, 0, delay, delay);
            Assert.Equal(first, Agreed);
        }
    }

    [Fact]
    public void A_corrected_clock_counts_at_once()
    {
        Reads(A, 0);
        Reads(B, Hour);
        Bounds(0, Hour);

        Reads(B, 0);
        Bounds(0, 0);
    }

    [Fact]
    public void A_silent_peer_stops_counting_and_an_isolated_node_keeps_its_bounds()
    {
        Reads(C, Hour);
        _now += 2_001;
        Reads(A, Hour);
        Reads(B, 0);
        Bounds(0, Hour);

        _now += 2_001;
        Reads(A, 2 * Hour);
        Bounds(0, Hour);
    }

    private void Reads(NodeId node, int error, int there = 0, int back = 0) =>
        _clocks.Sample(node, new WallTime(_now + there + error), At(_now), At(_now += there + back));

    private void Bounds(int low, int high)
    {
        Assert.InRange(Agreed?.Low ?? long.MinValue, Ms(low - 11).Ticks, Ms(low).Ticks);
        Assert.InRange(Agreed?.High ?? long.MinValue, Ms(high).Ticks, Ms(high + 11).Ticks);
    }
}
