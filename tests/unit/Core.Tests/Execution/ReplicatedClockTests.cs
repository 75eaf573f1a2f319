using Failover.Core.Execution;
using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

public sealed class ReplicatedClockTests
{
    [Theory]
    [InlineData(1, 9_000)]
    [InlineData(2, 5_000)]
    public void A_follower_sets_its_clock_back_only_for_a_new_primary(long epoch, double expected)
    {
        var clock = new ReplicatedClock();
        clock.Observe(new Epoch(1), Ms(9_000).Ticks, isCurrent: true, At(0));

        clock.Observe(new Epoch(epoch), Ms(5_000).Ticks, isCurrent: true, At(0));

        Assert.Equal(Ms(expected), new TimeSpan(clock.Read(new StoredMap { Time = Ms(1_000).Ticks }, At(0))));
    }
}
