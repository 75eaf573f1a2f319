using Akka.Actor;
using Akka.TestKit;
using Failover.Messages;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Replication;

public sealed class WakeUpTests : Akka.TestKit.Xunit.TestKit
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly DeadlineTimer _timer;

    public WakeUpTests()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"") =>
        _timer = new DeadlineTimer(Sys.Scheduler, new MonotonicClock(_time), TestActor, "due");

    [Fact]
    public void It_tells_when_something_is_due_and_once()
    {
        _timer.At(Ms(100));

        Pass(99);
        ExpectNoMsg(TimeSpan.Zero);
        Pass(1);
        ExpectMsg("due");
        Pass(1_000);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_deadline_that_is_put_off_is_told_when_it_is_due_then()
    {
        _timer.At(Ms(100));
        _timer.At(Ms(500));

        Pass(100);
        Pass(399);
        ExpectNoMsg(TimeSpan.Zero);
        Pass(1);

        ExpectMsg("due");
    }

    [Fact]
    public void A_deadline_that_comes_closer_is_told_once_and_in_time()
    {
        _timer.At(Ms(500));
        _timer.At(Ms(100));

        Pass(100);
        ExpectMsg("due");
        Pass(400);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_deadline_that_is_called_off_is_not_told()
    {
        _timer.At(Ms(100));
        _timer.At(null);

        Pass(100);

        ExpectNoMsg(TimeSpan.Zero);
    }

    private void Pass(int milliseconds)
    {
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(milliseconds));
    }

    private static Instant Ms(int milliseconds) => new(TimeSpan.FromMilliseconds(milliseconds));
}
