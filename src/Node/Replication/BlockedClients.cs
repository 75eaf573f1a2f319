using Akka.Actor;
using Failover.Core.Replication;
using Failover.Redis.Blocking;
using Failover.Redis.Execution;

namespace Failover.Node.Replication;

/// <summary>Serves the Redis clients that block on one replica's keys, and expires their polls. Only the replica's actor uses it.</summary>
internal sealed class BlockedClients(Replica replica, ReplySender replies, MonotonicClock clock, IActorContext owner)
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    private readonly DeadlineTimer _timer = new(owner.System.Scheduler, clock, owner.Self, new Sweep());
    private bool _isSweepScheduled;

    /// <summary>Sent to the owner, which calls <see cref="OnSweep"/>.</summary>
    public sealed record Sweep;

    public WaitQueues Queues { get; } = new(() => clock.Now);

    /// <summary>A poll only reports when to retry, so it needs neither the primary role nor the lease.</summary>
    public void OnPoll(Request.Write poll, IActorRef? sender)
    {
        Queues.Handle((Command.Execute)poll.Command, reply =>
            replies.Send(sender, poll.Id, new RequestOutcome.Written(new CommandResult.Reply(reply), replica.Epoch))
        );
        Serve();
    }

    /// <inheritdoc cref="WaitQueues.SubmitInTurn"/>
    public void SubmitInTurn(Ticket ticket, Action submit)
    {
        Queues.SubmitInTurn(ticket, submit);
        Serve();
    }

    /// <summary>A blocking command that ran on a worker thread could not leave its queue there.</summary>
    public void OnDetachedEnded(Command command)
    {
        if (Polls.TicketOf(command) is { } ticket)
            Queues.Executed(ticket, wait: null);
    }

    public void OnSweep(Sweep sweep)
    {
        _isSweepScheduled = false;
        Queues.Sweep();
        Serve();
    }

    /// <summary>Call it after each step of the replica.</summary>
    public void Serve()
    {
        // The step that applies the batch calls this again.
        if (replica.HasUnappliedBatch)
            return;
        Queues.Serve(replica.Entries);
        if (Queues.IsEmpty || _isSweepScheduled)
            return;
        _isSweepScheduled = true;
        _timer.At(clock.Now + SweepInterval);
    }

    public void Stop() => _timer.At(null);
}
