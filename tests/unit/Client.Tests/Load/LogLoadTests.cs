using Failover.Client.Api;
using Failover.Client.Load;

namespace Failover.Client.Tests.Load;

public sealed class LogLoadTests
{
    private readonly SteppedClock _clock = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stuck_consumer_fails_the_load_and_its_backlog_is_not_called_lost(bool isSteady)
    {
        await using var node = await Start(() => Status(processed: 7, lag: 5));
        using var api = new FormationApi(new([node.Endpoint]));
        var (load, duration) = (new LogLoad(api, _clock), TimeSpan.FromSeconds(1));

        var stuck = await Assert.ThrowsAsync<CommandException>(() =>
            isSteady ? load.SteadyAsync(1, duration, default) : load.FastestAsync(duration, default)
        );

        Assert.Equal("no event was stored for 30 s, and 5 are waiting; see `failover logs status`", stuck.Message);
    }

    [Fact]
    public async Task A_slow_consumer_is_awaited()
    {
        var processed = 0;
        await using var node = await Start(() => Status(++processed, lag: 10 - processed));
        using var api = new FormationApi(new([node.Endpoint]));

        await new LogLoad(api, _clock).FastestAsync(TimeSpan.Zero, default);

        Assert.Equal(10, processed);
    }

    private static string Status(int processed, int lag) => $$"""{"processed":{{processed}},"lag":{{lag}}}""";

    private Task<FakeNode> Start(Func<string> status) =>
        FakeNode.StartAsync(request =>
        {
            _clock.Step();
            return request.Target == "/api/logs/status" ? status() : """{"accepted":1,"ids":[],"events":[]}""";
        });

    /// <summary>Each request takes ten seconds. Timers are real, so that the polling continues.</summary>
    private sealed class SteppedClock : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => Interlocked.Read(ref _now);

        public void Step() => Interlocked.Add(ref _now, 10 * TimestampFrequency);
    }
}
