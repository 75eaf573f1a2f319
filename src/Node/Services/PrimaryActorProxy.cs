using Akka.Actor;
using Akka.Event;
using Failover.Client;
using Failover.Core.Consensus;
using Failover.Core.Voting;
using Failover.Node.Membership;

namespace Failover.Node.Services;

/// <summary>
/// Runs on every node, and routes messages to a primary actor or to entities: through this node's <see cref="Outbox"/> to the primary's
/// <see cref="Inbox"/>. On the primary it is also the parent of the actor, or of the partition's <see cref="EntityShard"/>.
/// </summary>
internal sealed class PrimaryActorProxy : ReceiveActor, IWithTimers
{
    private readonly PrimaryActorSetup _setup;
    private readonly ProxyLinks _links;
    private readonly DrainRequests _drains;
    private readonly TermActors _terms = TermActors.For(Context.System);
    private readonly Dictionary<PartitionId, Route> _routes = [];
    private readonly Dictionary<IActorRef, HostedActor> _running = [];

    /// <summary>Messages from before the number of partitions was known.</summary>
    private readonly ParcelQueue _unrouted;
    private TaskCompletionSource? _forwarded;

    public PrimaryActorProxy(PrimaryActorSetup setup)
    {
        (_setup, _links) = (setup, new ProxyLinks(setup, Context, Dispatch));
        (_unrouted, _drains) = (_links.NewQueue(), new DrainRequests(_links, Self));
        Receive<ActorMessage>(OnMessage);
        Receive<ActorFlush>(OnFlush);
        Receive<FlushTimedOut>(m => RouteOf(m.Partition).Outbox.OnFlushTimedOut(m.Epoch));
        Receive<Unclaimed>(m => RouteOf(m.Partition).Inbox.OnUnclaimed());
        Receive<StateLearned>(m => OnState(m.State));
        Receive<FormationRead>(m => OnState(m.State));
        Receive<VoterEffect.Observed>(OnObserved);
        Receive<PeerAdmitted>(_ => PumpAll());
        Receive<PrimaryActorRun>(OnRun);
        Receive<DrainActor>(m => _drains.Begin(m, _routes.GetValueOrDefault(m.Partition)?.Inbox.Actor));
        Receive<DrainRequests.Drain>(_drains.OnCancelled);
        Receive<HostedActor.RecallDue>(m => m.Actor.Recall());
        Receive<HostedActor.Recalled>(OnRecalled);
        Receive<HostedActor.Drained>(m => m.Actor.OnDrained(m));
        Receive<HostedActor.Resumed>(m => Change(m.Actor, m.Actor.OnResumed));
        Receive<PrimaryActorLost>(m => OnLost(m.Partition));
        Receive<Late>(m => Context.Stop(m.Actor));
        Receive<Terminated>(m => OnEnded(m.ActorRef));
        Receive<AwaitForwarded>(m => _forwarded = m.Done);
        // The sender belongs to another formation, or does not know the secret.
        Receive<UnauthenticatedMessage>(_ => { });
        ReceiveAny(m => Accept(m, wire: null));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Route(Inbox Inbox, Outbox Outbox);

    private sealed record FlushTimedOut(PartitionId Partition, Epoch Epoch);

    private sealed record Unclaimed(PartitionId Partition);

    private sealed record Late(IActorRef Actor);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
        _setup.Voter.Tell(ReadFormation.Instance);
        _setup.Voter.Tell(ObserveNodes.Instance);
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        var isHandled = base.AroundReceive(receive, message);
        if (_forwarded is not null && _routes.Values.All(route => route.Inbox.IsEmpty && route.Outbox.IsEmpty))
            _forwarded.TrySetResult();
        return isHandled;
    }

    /// <summary>By now the actors have stopped.</summary>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        foreach (var actor in _running.Values)
            actor.End();
    }

    protected override SupervisorStrategy SupervisorStrategy() => new Supervisor(_running);

    private void OnState(FormationState? state)
    {
        if (state is null || state.Version < _links.State?.Version)
            return;
        _links.State = state;
        while (_unrouted.Next is not null)
            Dispatch(_unrouted.Take());
        PumpAll();
    }

    private void OnObserved(VoterEffect.Observed observed)
    {
        if (_links.Observe(observed.Node, observed.Assessment.Verdict))
            PumpAll();
    }

    private void OnMessage(ActorMessage message)
    {
        if (_links.Read(message) is { } content)
            Accept(content, message);
    }

    private void OnFlush(ActorFlush flush)
    {
        if (flush.Result == FlushResult.Pending)
            RouteOf(flush.Partition).Inbox.Add(flush);
        else if (flush.Result == FlushResult.Restarted)
            RouteOf(flush.Partition).Outbox.OnRestarted(flush.Origin);
        else
            RouteOf(flush.Partition).Outbox.OnFlushed(flush);
    }

    /// <param name="wire">Null for a message from this node.</param>
    private void Accept(object message, ActorMessage? wire)
    {
        try
        {
            var parcel = new Parcel(message, Sender, EntityIdOf(message));
            Dispatch(
                wire is null
                    ? parcel
                    : parcel with
                    {
                        Epoch = wire.Epoch,
                        Origin = wire.Origin,
                        IsReturned = wire.IsReturned,
                    }
            );
        }
        catch (ArgumentException invalid)
        {
            Context.GetLogger().Error(invalid, "dropped a message for {0}", _setup.Name);
            if (PendingAsks.IsLocalAsk(Sender))
                Sender.Tell(new Akka.Actor.Status.Failure(invalid));
        }
    }

    private string? EntityIdOf(object message)
    {
        if (_setup.EntityId is not { } idOf)
            return null;
        Exception? failure = null;
        try
        {
            if (idOf(message) is { Length: > 0 } id)
                return KeyText.Checked(id);
        }
        catch (Exception failed)
        {
            failure = failed;
        }

        throw new ArgumentException($"{_setup.Name} found no valid entity ID in a {message.GetType()}", failure);
    }

    private void Dispatch(Parcel parcel)
    {
        if (_links.State is not { Views.Count: var partitions })
        {
            _unrouted.Add(parcel);
            _unrouted.Trim();
            return;
        }

        var route = RouteOf(
            parcel.EntityId is { } id
                ? HashSlot.PartitionOf(PlacementTag.Of(id), partitions)
                : HashSlot.OfLease(_setup.Name, partitions)
        );
        if (parcel.Epoch == default)
            route.Outbox.Add(parcel);
        else if (parcel.IsReturned)
            route.Outbox.OnReturned(parcel);
        else
            route.Inbox.Add(parcel);
    }

    private void OnRun(PrimaryActorRun run)
    {
        var partition = run.Term.Partition;
        var name = _setup.EntityId is null ? _setup.Name : $"{partition}";
        try
        {
            var handlers = _terms.Begin(Self.Path / name, run.Fence);
            var started = Context.Watch(Context.ActorOf(run.Props, name));
            var actor = _running[started] = new HostedActor(run, started, handlers, _setup, Self);
            _drains.OnStarted(actor, run.Term.Epoch);
            Change(actor, () => RouteOf(partition).Inbox.Actor = actor);
        }
        catch (Exception refused)
        {
            // The props name a dispatcher that is not configured, for example.
            run.Ended.SetException(refused);
        }
    }

    private void OnRecalled(HostedActor.Recalled recalled)
    {
        if (recalled.Failure is { } failure)
            Context.GetLogger().Error(failure, "failed to take back the queued messages of {0}", _setup.Name);
        RouteOf(recalled.Actor.Partition).Inbox.PutBack(recalled.Parcels);
        Change(recalled.Actor, recalled.Actor.OnRecalled);
    }

    private void OnLost(PartitionId partition)
    {
        if (RouteOf(partition).Inbox.Actor is not { } actor || !_running.ContainsKey(actor.Ref))
            return;
        actor.LoseTerm();
        // Its own messages must not keep it beyond the stop timeout, which would terminate the process.
        Timers.StartSingleTimer(actor.Ref, new Late(actor.Ref), _setup.Drain.Patience / 2);
    }

    private void OnEnded(IActorRef stopped)
    {
        Timers.Cancel(stopped);
        if (!_running.Remove(stopped, out var actor))
            return;
        RouteOf(actor.Partition).Inbox.OnActorStopped(actor);
        Change(actor, actor.End);
    }

    private void Change(HostedActor actor, Action change)
    {
        change();
        RouteOf(actor.Partition).Inbox.Pump();
    }

    private void PumpAll()
    {
        foreach (var route in _routes.Values)
        {
            route.Inbox.Pump();
            route.Outbox.Pump();
        }
    }

    private Route RouteOf(PartitionId partition) => _routes.GetValueOrDefault(partition) ?? AddRoute(partition);

    private Route AddRoute(PartitionId partition)
    {
        var outbox = new Outbox(partition, _links, epoch =>
            Timers.StartSingleTimer(partition, new FlushTimedOut(partition, epoch), _setup.FlushTimeout)
        );
        var unclaimed = new Unclaimed(partition);
        var inbox = new Inbox(partition, _links, outbox, () =>
            Timers.StartSingleTimer(unclaimed, unclaimed, _setup.FlushTimeout)
        );
        return _routes[partition] = new Route(inbox, outbox);
    }

    /// <summary>Akka.NET's default: a failed actor is restarted in place, unless it failed during its start.</summary>
    private sealed class Supervisor(Dictionary<IActorRef, HostedActor> running) : OneForOneStrategy(DefaultDecider)
    {
        protected override Directive Handle(IActorRef child, Exception exception)
        {
            var directive = base.Handle(child, exception);
            running.GetValueOrDefault(child)?.Failure = directive == Directive.Stop ? exception : null;
            return directive;
        }
    }
}

/// <param name="Name">The actor's name.</param>
/// <param name="FlushTimeout">How long a former primary that is alive may take to return its messages, and a sender to ask for them.</param>
internal sealed record PrimaryActorSetup(
    string Name,
    NodeId Self,
    PeerDirectory Directory,
    IActorRef Voter,
    DrainTimes Drain,
    TimeSpan FlushTimeout
)
{
    /// <summary>Finds the entity that a message is for; null for a primary actor.</summary>
    public Func<object, string?>? EntityId { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
