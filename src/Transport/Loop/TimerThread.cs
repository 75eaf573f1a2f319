using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Failover.Transport.Loop;

/// <summary>
/// A scheduler that sleeps until the next timer is due. Akka.NET's default ticks every 10 ms, which delays timers and
/// causes a thousand wake-ups per second on an idle node.
/// </summary>
internal class TimerThread : SchedulerBase, IDisposable
{
    private static readonly TimeSpan MaxAlignedInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan SettledClusterInterval = TimeSpan.FromSeconds(2);

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _sooner = new(false);
    private readonly PriorityQueue<Timer, (TimeSpan At, long Order)> _timers = new();
    private long _order;
    private volatile bool _hasEnded;

    /// <summary>Called by Akka.NET, through <c>akka.scheduler.implementation</c>.</summary>
    public TimerThread(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log) => new Thread(Run) { IsBackground = true, Name = "failover-timers" }.Start();

    /// <summary>
    /// While this holds, most ticks for gossip, leader actions and reaping are skipped. Their intervals are short so that membership
    /// changes finish quickly, and Akka.NET cannot change them at run time. The cluster's heartbeats are not affected.
    /// </summary>
    public Func<bool> IsClusterSettled { get; set; } = () => false;

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(_start);

    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    /// <summary>Timers that are not due yet never run.</summary>
    public void Dispose()
    {
        _hasEnded = true;
        _sooner.Set();
    }

    /// <summary>
    /// A frequent timer moves toward the multiples of its interval, by at most a tenth of it per run, so that timers share wake-ups.
    /// </summary>
    internal static TimeSpan NextRun(TimeSpan now, TimeSpan interval)
    {
        if (interval <= TimeSpan.Zero || interval > MaxAlignedInterval)
            return now + interval;
        var (past, slack) = (now.Ticks % interval.Ticks, interval.Ticks / 10);
        var shift = past <= interval.Ticks / 2 ? -Math.Min(past, slack) : Math.Min(interval.Ticks - past, slack);
        return now + interval + TimeSpan.FromTicks(shift);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    ) => Add(delay, null, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable
    )
    {
        var isClusterTick = receiver is IActorRef { Path.Elements: ["system", "cluster", "core", "daemon"] };
        var deliveredAt = TimeSpan.Zero;
        Add(initialDelay, interval, Tick, cancelable);

        void Tick()
        {
            var now = HighResMonotonicClock;
            if (isClusterTick && now - deliveredAt < SettledClusterInterval && IsClusterSettled())
                return;
            deliveredAt = now;
            receiver.Tell(message, sender);
        }
    }

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(delay, null, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Add(delay, null, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        Action action,
        ICancelable cancelable
    ) => Add(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        IRunnable action,
        ICancelable cancelable
    ) => Add(initialDelay, interval, action.Run, cancelable);

    private void Add(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        if (Enqueue(new Timer(action, interval, cancelable), HighResMonotonicClock + delay))
            _sooner.Set();
    }

    /// <returns>Whether it is the next one due.</returns>
    private bool Enqueue(Timer timer, TimeSpan at)
    {
        lock (_gate)
        {
            _timers.Enqueue(timer, (at, _order++));
            return ReferenceEquals(_timers.Peek(), timer);
        }
    }

    private void Run()
    {
        while (TakeNext() is { } timer)
        {
            if (timer.Cancelable?.IsCancellationRequested == true)
                continue;
            try
            {
                timer.Action();
            }
            catch (Exception failed)
            {
                Log.Error(failed, "A timer's action failed");
                continue;
            }

            if (timer.Interval is { } interval)
                Enqueue(timer, NextRun(HighResMonotonicClock, interval));
        }
    }

    /// <summary>Waits for the next timer to be due.</summary>
    /// <returns>Null after disposal.</returns>
    private Timer? TakeNext()
    {
        while (!_hasEnded)
        {
            var left = Timeout.InfiniteTimeSpan;
            lock (_gate)
            {
                if (_timers.TryPeek(out _, out var next))
                    left = next.At - HighResMonotonicClock;
                if (_timers.Count > 0 && left <= TimeSpan.Zero)
                    return _timers.Dequeue();
            }

            // Whole milliseconds, rounded up: a thread that wakes too early has to sleep again.
            _sooner.WaitOne((int)Math.Min(Math.Ceiling(left.TotalMilliseconds), int.MaxValue));
        }

        return null;
    }

    private sealed record Timer(Action Action, TimeSpan? Interval, ICancelable? Cancelable);
}
