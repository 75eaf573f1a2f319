using Failover.Bench.SideBySide;
using Microsoft.Extensions.Time.Testing;

namespace Failover.SideBySide.Tests;

public sealed class JitWarmUpTests
{
    [Theory]
    [InlineData(10, new[] { 0 })]
    [InlineData(25, new[] { 50, 50, 15, 8 })]
    [InlineData(25, new[] { 50, 0, 50, 0 })]
    [InlineData(20, new[] { 50, -20, 0 })]
    public async Task The_load_ends_after_two_consecutive_idle_windows(int seconds, int[] percents) =>
        Assert.Equal(seconds, await SecondsOfLoad(percents));

    [Fact]
    public Task A_compiler_that_stays_busy_fails_the_run() =>
        Assert.ThrowsAsync<TimeoutException>(() => SecondsOfLoad([.. Enumerable.Repeat(50, 100), 0]));

    /// <param name="percents">The compiler's share of a core in each window of 5 s. The last one repeats.</param>
    private static async Task<int> SecondsOfLoad(int[] percents)
    {
        var (time, compiled, seconds) = (new FakeTimeProvider(), TimeSpan.Zero, 0);
        await JitWarmUp.Run(
            () => compiled,
            () =>
            {
                compiled += TimeSpan.FromMilliseconds(10 * percents[Math.Min(seconds++ / 5, percents.Length - 1)]);
                time.Advance(TimeSpan.FromSeconds(1));
                return Task.CompletedTask;
            },
            time
        );
        return seconds;
    }
}
