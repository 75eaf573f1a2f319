using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Failover.Transport.Tests.Loop;

public sealed class TimerThreadTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);
    private readonly TimerThread _timers = new(Config.Empty, NoLogger.Instance);
    private readonly BlockingCollection<string> _heard = [];

    private IActionScheduler Actions => _timers;

    public void Dispose()
    {
        _timers.Dispose();
        _heard.Dispose();
    }

    [Fact]
    public void Each_is_told_when_it_is_due_however_late_it_was_added()
    {
        After(500, "third");
        After(250, "second");
        After(0, "first");

        Assert.Equal(["first", "second", "third"], Next(3));
    }

    [Fact]
    public void A_cancelled_timer_says_nothing()
    {
        // However long this test's own thread is kept waiting: the timers' thread is busy until the cancellation.
        using var cancelled = new Cancelable(Actions);
        using var isCancelled = new ManualResetEventSlim();
        Actions.ScheduleOnce(TimeSpan.Zero, isCancelled.Wait);
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(1), () => _heard.Add("cancelled"), cancelled);
        cancelled.Cancel();
        After(5, "next");
        isCancelled.Set();

        Assert.Equal(["next"], Next(1));
    }

    [Fact]
    public void A_repeated_one_comes_again_until_it_fails()
    {
        var count = 0;
        Actions.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(1), () =>
        {
            _heard.Add($"{++count}");
            if (count == 3)
                throw new InvalidOperationException("enough");
        });
        Assert.Equal(["1", "2", "3"], Next(3));

        After(20, "after it");

        Assert.Equal(["after it"], Next(1));
    }

    [Theory]
    [InlineData(1000, 200, 1200)]
    [InlineData(1003, 200, 1200)]
    [InlineData(1050, 200, 1230)]
    [InlineData(1150, 200, 1370)]
    [InlineData(1190, 200, 1400)]
    [InlineData(1050, 60_000, 61_050)]
    public void A_frequent_timer_moves_toward_the_multiples_of_its_interval(int now, int interval, int next) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(next),
            TimerThread.NextRun(TimeSpan.FromMilliseconds(now), TimeSpan.FromMilliseconds(interval))
        );

    private void After(int milliseconds, string what) =>
        Actions.ScheduleOnce(TimeSpan.FromMilliseconds(milliseconds), () => _heard.Add(what));

    private string[] Next(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _heard.TryTake(out var what, Soon) ? what : "nothing")];
}
