using Akka.Actor;
using Failover.Core.Replication;
using Failover.Redis.Blocking;
using Failover.Redis.Execution;

namespace Failover.Node.Replication;

/// <summary>Passes the replica's committed changes on to watchers, blocked Redis clients and keyspace notifications.</summary>
internal sealed partial class DataActor : IChangeSink
{
    private static readonly TimeSpan SweepEvery = TimeSpan.FromMilliseconds(100);

    private readonly WaitQueues _waiting;
    private readonly DeadlineTimer _sweep;
    private readonly SlowLog _slowLog = new();
    private bool _isSweepDue;

    private sealed record Sweep;

    /// <summary>On the event loop. The counts include expired keys that have not been deleted yet.</summary>
    public (long Keys, long Expiring) CountKeys(int database) =>
        Current().Entries.Database(database) is { } table ? (table.Count, table.Expiring) : default;

    void IChangeSink.Changed(ChangeKind kind, in Item item)
    {
        _feed.Changed(kind, item);
        _waiting.Changed(item.Key);
    }

    void IChangeSink.Notified(Bytes key, Bytes name) =>
        _setup.PubSub.KeyspaceEvents.Notify(
            _setup.Options.Partition.Value,
            _feed.Last.Sequence + 1,
            key,
            name,
            _replica.Entries.Settings.Events,
            _replica.IsLeading
        );

    void IChangeSink.Skipped() => _feed.Skipped();

    void IChangeSink.Applied(Position entry)
    {
        _feed.Applied(entry);
        _waiting.Committed();
    }

    void IChangeSink.Reset(Position at) => _feed.Reset(at);

    private void OnBecame(ReplicaRole role)
    {
        if (role is ReplicaRole.Standby or ReplicaRole.Promoting or ReplicaRole.Primary)
            _setup.PubSub.KeyspaceEvents.UseLog(_setup.Options.Partition.Value, isLocal: true);
    }

    private void StopReporting()
    {
        _feed.Detach();
        _setup.PubSub.KeyspaceEvents.UseLog(_setup.Options.Partition.Value, isLocal: false);
    }

    /// <summary>A poll only reports when to retry, so it needs neither the primary role nor the lease.</summary>
    private void OnPoll(Request.Write poll, IActorRef? sender)
    {
        _waiting.Handle((Command.Execute)poll.Command, reply =>
            Reply(sender, poll.Id, new RequestOutcome.Written(new CommandResult.Reply(reply), _replica.Epoch))
        );
        ServeWaiting();
    }

    private void SubmitInTurn(Ticket ticket, Request.Write request, IActorRef? sender)
    {
        _waiting.SubmitInTurn(ticket, () => Enqueue(request, sender));
        ServeWaiting();
    }

    /// <summary>A blocking command that ran on a worker thread could not leave its queue there.</summary>
    private void OnDetachedEnded(ReplicaInput.DetachedEnded ended)
    {
        if (Polls.TicketOf(ended.Request.Request.Command) is { } ticket)
            _waiting.Executed(ticket, wait: null);
        Drive(ended);
    }

    private void OnSweep(Sweep sweep)
    {
        _isSweepDue = false;
        _waiting.Sweep();
        ServeWaiting();
    }

    private void ServeWaiting()
    {
        // The step that applies the batch calls this again.
        if (_replica.HasUnappliedBatch)
            return;
        _waiting.Serve(_replica.Entries);
        if (_waiting.IsEmpty || _isSweepDue)
            return;
        _isSweepDue = true;
        _sweep.At(Now + SweepEvery);
    }
}
