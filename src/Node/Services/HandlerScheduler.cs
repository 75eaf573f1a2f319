using Akka.Actor;
using Akka.Dispatch;

namespace Failover.Node.Services;

/// <summary>Reports when one actor's <c>ReceiveAsync</c> and <c>RunTask</c> handlers start and finish.</summary>
/// <remarks>
/// Thread-safe. Akka.NET stops an actor in the middle of an <c>await</c> and drops its continuations, while the awaited work goes on.
/// If the end of the term stopped the actor, we execute them, because only the handler's completion proves that all its work is done.
/// If the application stopped it, the application relies on Akka.NET's behaviour: the handler ends at its next continuation.
/// Delaying the stop instead would deadlock a handler that waits for a token which <c>PostStop</c> cancels.
/// </remarks>
internal sealed class HandlerScheduler(ActorCell cell, RunningHandlers handlers) : ActorTaskScheduler(cell)
{
    private readonly IActorRef _actor = cell.Self;
    private readonly Lock _lock = new();

    /// <summary>Continuations that were sent to the mailbox, which may close before it executes them.</summary>
    private readonly Queue<Task> _sent = [];

    /// <summary>Replaces the mailbox once the actor has stopped: a chain that executes one continuation at a time.</summary>
    private Task? _afterStop;
    private Task? _watch;
    private bool _continuesAfterStop;

    /// <summary>Accessed only by the actor, and then by <see cref="_afterStop"/>.</summary>
    private int _running;

    protected override void OnBeforeTaskStarted()
    {
        if (_running++ == 0)
            handlers.Add();
        _watch ??= _actor.WatchAsync().ContinueWith(_ => OnStopped(), Default);
    }

    protected override void OnAfterTaskCompleted()
    {
        if (--_running == 0)
            handlers.Remove();
    }

    protected override void QueueTask(Task task)
    {
        lock (_lock)
        {
            if (_afterStop is not null)
            {
                _afterStop = _afterStop.ContinueWith(_ => ContinueAfterStop(task), Default);
                return;
            }

            while (_sent.TryPeek(out var oldest) && oldest.Status != TaskStatus.WaitingToRun)
                _sent.Dequeue();
            _sent.Enqueue(task);
        }

        base.QueueTask(task);
    }

    private void OnStopped()
    {
        lock (_lock)
        {
            (_afterStop, _continuesAfterStop) = (Task.CompletedTask, handlers.IsTermLost);
            while (_sent.TryDequeue(out var task))
                QueueTask(task);
        }
    }

    private void ContinueAfterStop(Task task)
    {
        if (_running == 0 || task.Status != TaskStatus.WaitingToRun)
            return;
        if (_continuesAfterStop)
        {
            TryExecuteTask(task);
            return;
        }

        _running = 0;
        handlers.Remove();
    }
}
