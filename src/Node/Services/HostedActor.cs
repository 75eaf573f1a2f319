using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Failover.Node.Services;

/// <summary>One run of a primary actor, or of a partition's <see cref="EntityShard"/>, as its proxy sees it.</summary>
/// <remarks>Only the proxy calls it. Its tasks report back through messages.</remarks>
internal sealed class HostedActor(
    PrimaryActorRun run,
    IActorRef actor,
    RunningHandlers handlers,
    PrimaryActorSetup setup,
    IActorRef proxy
)
{
    /// <summary>Tells the proxy's messages from the actor's own, such as timers and piped results, which mean nothing to a successor.</summary>
    private readonly ConditionalWeakTable<object, Delivery> _delivered = [];
    private Task _lastRecall = Task.CompletedTask;
    private long _deliveries;
    private int _pauses;
    private int _recalls;
    private bool _isDrained;
    private bool _isClosed;

    /// <summary>An <see cref="ActorDrain"/> has run out of time, and asks for the rest of the messages.</summary>
    public sealed record RecallDue(HostedActor Actor);

    public sealed record Recalled(HostedActor Actor, Parcel[] Parcels, Exception? Failure = null);

    public sealed record Drained(HostedActor Actor, bool IsIdle, TaskCompletionSource<Action> Done);

    public sealed record Resumed(HostedActor Actor);

    private sealed record Delivery(Parcel Parcel, long Number);

    public PartitionId Partition => run.Term.Partition;

    public IActorRef Ref => actor;

    /// <summary>Why the actor is being stopped, if it has failed.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Whether messages may still come back from it, which later ones must not overtake.</summary>
    public bool MayHaveMessages => !_isClosed || _recalls > 0;

    /// <summary>Its term was lost while it may have been at work.</summary>
    public bool WasInterrupted => handlers.IsTermLost && !_isDrained;

    /// <summary>Its term was lost in a failover, and not in a graceful move.</summary>
    public bool WasDeposed => handlers.IsTermLost && _pauses == 0;

    public bool Accepts(Epoch epoch) => !_isClosed && _pauses + _recalls == 0 && epoch.Value <= run.Term.Epoch;

    public void Deliver(Parcel parcel)
    {
        _isDrained = false;
        _delivered.AddOrUpdate(parcel.Message, new Delivery(parcel, ++_deliveries));
        actor.Tell(parcel.EntityId is null ? parcel.Message : parcel, parcel.Sender);
    }

    /// <summary>Holds back new messages until <see cref="Resumed"/>, and lets the actor finish those that it has.</summary>
    public void Drain(DrainActor request)
    {
        _pauses++;
        if (_isClosed || _isDrained)
        {
            proxy.Tell(new Drained(this, _isDrained, request.Done));
            return;
        }

        var drain = new ActorDrain(setup.Drain, setup.Time, withStashed =>
            Mailboxes.Backlog(actor, withStashed) + handlers.Running + run.Fence.Requests
        );
        drain
            .Run(recall: request.HasSuccessor ? () => proxy.Tell(new RecallDue(this)) : null)
            .PipeTo(
                proxy,
                success: isIdle => new Drained(this, isIdle, request.Done),
                failure: _ => new Drained(this, false, request.Done)
            );
    }

    /// <summary>Like a <see cref="Drain"/> that has ended, for an actor that has had no message yet.</summary>
    public void StartPaused() => (_pauses, _isDrained) = (_pauses + 1, true);

    public void OnDrained(Drained drained)
    {
        _isDrained = drained.IsIdle;
        drained.Done.SetResult(() => proxy.Tell(new Resumed(this)));
    }

    public void OnResumed() => _isDrained &= --_pauses > 0;

    /// <summary>Takes back the messages that the actor has not begun. They arrive as <see cref="Recalled"/>.</summary>
    public void Recall()
    {
        _recalls++;
        Func<object, bool> isDelivered = message => _delivered.TryGetValue(message, out _);
        var taken = setup.EntityId is null
            ? Mailboxes.Recall(actor, isDelivered)
            : EntityShard.Recall(actor, isDelivered);
        _lastRecall = Report(_lastRecall, taken);
    }

    public void OnRecalled() => _recalls--;

    /// <summary>The actor still gets its own messages, such as the results that it waits for.</summary>
    public void LoseTerm()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        handlers.LoseTerm();
        Recall();
        actor.Tell(PoisonPill.Instance);
    }

    /// <summary>Call it once, when the actor has stopped.</summary>
    public void End()
    {
        _isClosed = true;
        var (lastRecall, failure) = (_lastRecall, Failure);
        // The next run must not start before the recalled messages are back in the inbox.
        handlers.WhenFinished(() =>
            lastRecall.ContinueWith(
                _ => failure is null ? run.Ended.TrySetResult() : run.Ended.TrySetException(failure),
                TaskScheduler.Default
            )
        );
    }

    private async Task Report(Task earlier, Task<List<Envelope>> taking)
    {
        await earlier.ConfigureAwait(false);
        await taking
            .PipeTo(
                proxy,
                success: taken => new Recalled(this, InOrder(taken)),
                failure: error => new Recalled(this, [], error)
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// An unstashed message is in the mailbox, although it is older than those in the stash. An object that was sent twice has only its
    /// last delivery on record, so then the order stays as it was found.
    /// </summary>
    private Parcel[] InOrder(List<Envelope> envelopes)
    {
        var found = envelopes
            .Select(envelope =>
                (
                    envelope.Sender,
                    Delivery: _delivered.GetValue(envelope.Message, _ => throw new InvalidOperationException())
                )
            )
            .ToArray();
        return found.DistinctBy(one => one.Delivery.Number).Count() == found.Length
            ? [.. found.OrderBy(one => one.Delivery.Number).Select(one => one.Delivery.Parcel)]
            : [.. found.Select(one => one.Delivery.Parcel with { Sender = one.Sender })];
    }
}
