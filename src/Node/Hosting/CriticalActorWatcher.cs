using Akka.Actor;
using Akka.Event;

namespace Failover.Node.Hosting;

/// <summary>
/// Stops the node when a critical actor terminates unexpectedly. None is restarted in place: a new proposer would reuse ballots, and a new
/// router request numbers. A new process has a new incarnation, and reuses neither.
/// </summary>
internal sealed class CriticalActorWatcher : ReceiveActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private bool _ends;

    public CriticalActorWatcher()
    {
        Receive<Needed>(m => Context.Watch(m.Actor));
        Receive<Terminated>(m => OnTerminated(m.ActorRef));
    }

    internal sealed record Needed(IActorRef Actor);

    private void OnTerminated(IActorRef ended)
    {
        // During a shutdown, actors stop in any order. After a failure, only the first one is reported.
        if (_ends || CoordinatedShutdown.Get(Context.System).ShutdownReason is not null)
            return;
        _ends = true;
        _log.Error("essential actor {0} has terminated: stopping the node", ended.Path.Name);
        ShutdownWatchdog.EndWithin(ShutdownWatchdog.Rest);
        Context.System.Terminate();
    }
}
