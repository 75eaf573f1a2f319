using Akka.Actor;

namespace Failover.Messages;

/// <summary>Sends an actor a message when its deadline passes. The actor may keep moving the deadline.</summary>
/// <remarks>
/// If the deadline has been postponed when the timer fires, the timer rearms itself on the scheduler's thread. So the actor neither
/// reschedules it for every message nor wakes up early. Only the actor may call <see cref="At"/>; the scheduler may fire on any thread.
/// </remarks>
internal sealed class DeadlineTimer(IScheduler scheduler, MonotonicClock clock, IActorRef actor, object message)
{
    private readonly Lock _lock = new();
    private Instant? _due;
    private Instant? _armedFor;

    /// <param name="due">Null cancels the deadline.</param>
    public void At(Instant? due)
    {
        lock (_lock)
        {
            _due = due;
            if (due is { } at && !(_armedFor <= at))
                Arm(at);
        }
    }

    private void Arm(Instant at)
    {
        _armedFor = at;
        var delay = at - clock.Now;
        scheduler.Advanced.ScheduleOnce(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, () => Fire(at));
    }

    private void Fire(Instant at)
    {
        lock (_lock)
        {
            // Superseded by a timer for an earlier deadline.
            if (_armedFor != at)
                return;
            _armedFor = null;
            if (_due is not { } due)
                return;
            if (due > clock.Now)
            {
                Arm(due);
                return;
            }

            _due = null;
        }

        actor.Tell(message, ActorRefs.NoSender);
    }
}
