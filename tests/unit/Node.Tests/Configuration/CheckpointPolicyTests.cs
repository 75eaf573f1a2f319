using Failover.Node.Configuration;

namespace Failover.Node.Tests.Configuration;

public sealed class CheckpointPolicyTests
{
    [Theory]
    [InlineData(128)]
    [InlineData(1_280)]
    [InlineData(128_000)]
    public void A_bulk_load_rewrites_its_data_a_bounded_number_of_times(long mebibytes)
    {
        var (policy, total, written) = (new CheckpointPolicy(null), mebibytes << 20, 0L);

        for (var size = policy.IntervalFor(0); size < total; size += policy.IntervalFor(size))
            written += size;

        Assert.InRange(written, total, 4 * total);
    }

    [Theory]
    [InlineData(null, 100, 25)]
    [InlineData(null, 100_000, 96)]
    [InlineData(40L << 20, 100_000, 40)]
    public void Large_entries_may_fill_more_of_the_log_that_a_replica_can_pin(
        long? limit,
        long entryBytes,
        long mebibytes
    ) => Assert.Equal(mebibytes << 20, new CheckpointPolicy(limit).IntervalFor(50 << 20, entryBytes));

    [Fact]
    public void Draining_rewrites_less_than_the_data_and_leaves_a_small_snapshot()
    {
        const long Total = 1_280 << 20;
        var (snapshot, written) = (Total, 0L);

        for (var size = Total; size >= 0; size -= 64 << 10)
        {
            if (CheckpointPolicy.IsOversized(snapshot, size))
                (snapshot, written) = (size, written + size);
        }

        Assert.InRange(written, 0, Total);
        Assert.InRange(snapshot, 1, 1 << 20);
    }

    [Theory]
    [InlineData(0, 16)]
    [InlineData(100, 50)]
    [InlineData(1_280, 64)]
    public void An_explicit_size_limits_the_interval(long dataMebibytes, long intervalMebibytes) =>
        Assert.Equal(intervalMebibytes << 20, new CheckpointPolicy(64 << 20).IntervalFor(dataMebibytes << 20));
}
