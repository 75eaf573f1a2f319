using System.Diagnostics;

namespace Failover.Transport.Tests.Loop;

public sealed class SocketPollerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_wake_up_ends_one_wait(bool isPortable)
    {
        using var poller = Create(isPortable);
        for (var i = 0; i < 3; i++)
        {
            poller.Wake();
            await Task.Run(() => poller.Wait(60_000)).WaitAsync(TimeSpan.FromSeconds(20));
            poller.Run();
        }

        var started = Stopwatch.GetTimestamp();
        poller.Wait(50);
        Assert.True(Stopwatch.GetElapsedTime(started).TotalMilliseconds >= 25, "an idle loop would spin");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_disposed_poller_ignores_a_wake_up(bool isPortable)
    {
        var poller = Create(isPortable);
        poller.Dispose();

        Assert.Null(Record.Exception(poller.Wake));
    }

    private static SocketPoller Create(bool isPortable) => isPortable ? new SelectPoller() : SocketPoller.Create();
}
