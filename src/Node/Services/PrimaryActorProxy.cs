using Akka.Actor;
using Akka.Event;
using Akka.Serialization;
using Failover.Core.Consensus;
using Failover.Core.Store;
using Failover.Core.Voting;
using Failover.Node.Membership;

namespace Failover.Node.Services;

/// <summary>
/// Runs on every node, and forwards messages to the actor on the primary, where it is also the actor's parent. It buffers messages while no
/// live primary is known, or the actor has not started yet.
/// </summary>
/// <remarks>
/// Nodes learn of a new primary at different times, so each message carries its sender's epoch. A proxy that knows only an older epoch
/// waits until it catches up, and one that knows a newer epoch forwards the message. So messages cannot loop.
/// </remarks>
internal sealed class PrimaryActorProxy : ReceiveActor, IWithTimers
{
    /// <summary>The maximum number of buffered messages.</summary>
    public const int Capacity = 1_000;

    private readonly PrimaryActorSetup _setup;
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(object Message, IActorRef Sender)> _held = [];
    private readonly HashSet<NodeId> _silent = [];
    private readonly HandlerTracking _tracking = HandlerTracking.For(Context.System);
    private View? _view;
    private Epoch _newest;
    private (TaskCompletionSource Ended, RunningHandlers Handlers)? _run;
    private IActorRef? _actor;
    private Exception? _failure;
    private bool _hasDropped;

    public PrimaryActorProxy(PrimaryActorSetup setup)
    {
        _setup = setup;
        Receive<StateLearned>(m => OnState(m.State));
        Receive<FormationRead>(m => OnState(m.State));
        Receive<VoterEffect.Observed>(OnObserved);
        Receive<PeerAdmitted>(_ => SendHeld());
        Receive<PrimaryActorRun>(OnRun);
        Receive<PrimaryActorLost>(_ => OnLost());
        Receive<Late>(m => Context.Stop(m.Actor));
        Receive<Terminated>(_ => OnEnded());
        Receive<ActorMessage>(OnMessage);
        // The sender belongs to another formation, or does not know the secret.
        Receive<UnauthenticatedMessage>(_ => { });
        ReceiveAny(m => Deliver(m, Sender));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Late(IActorRef Actor);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
        _setup.Voter.Tell(ReadFormation.Instance);
        _setup.Voter.Tell(ObserveNodes.Instance);
    }

    /// <summary>By now the actor has ended.</summary>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        EndRun(failure: null);
    }

    /// <summary>Akka.NET's default: a failed actor is restarted in place, unless it failed during its start.</summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(failure =>
        {
            var directive = Akka.Actor.SupervisorStrategy.DefaultDecider.Decide(failure);
            _failure = directive == Directive.Stop ? failure : null;
            return directive;
        });

    private void OnState(FormationState? state)
    {
        _view = state?.ViewOf(HashSlot.OfLease(_setup.Name, state.Views.Count));
        SendHeld();
    }

    private void OnObserved(VoterEffect.Observed observed)
    {
        if (observed.Assessment.IsDown)
            _silent.Add(observed.Node);
        else if (_silent.Remove(observed.Node))
            SendHeld();
    }

    private void OnRun(PrimaryActorRun run)
    {
        (_run, _failure) = ((run.Ended, _tracking.Begin(Self)), null);
        try
        {
            _actor = Context.Watch(Context.ActorOf(run.Props, _setup.Name));
        }
        catch (Exception refused)
        {
            // The props name a dispatcher that is not configured, for example.
            EndRun(refused);
        }

        SendHeld();
    }

    private void OnLost()
    {
        if (_actor is not { } actor)
            return;
        _actor = null;
        _run?.Handlers.LoseTerm();
        actor.Tell(PoisonPill.Instance);
        // Draining a long mailbox must not exceed the stop timeout, which would terminate the process.
        Timers.StartSingleTimer(nameof(Late), new Late(actor), _setup.Timeout);
    }

    private void OnEnded()
    {
        Timers.Cancel(nameof(Late));
        _actor = null;
        EndRun(_failure);
    }

    private void EndRun(Exception? failure)
    {
        if (_run is not var (ended, handlers))
            return;
        _run = null;
        handlers.WhenFinished(failure is null ? ended.SetResult : () => ended.SetException(failure));
    }

    private void OnMessage(ActorMessage message)
    {
        if (message.Epoch > _newest)
            _newest = message.Epoch;
        try
        {
            Deliver(
                _system.Serialization.Deserialize(
                    message.Content.Memory.ToArray(),
                    message.Serializer,
                    message.Manifest
                ),
                Sender
            );
        }
        catch (Exception failed)
        {
            _log.Error(failed, "dropped a {0} for {1}: it cannot be deserialized", message.Manifest, _setup.Name);
        }
    }

    private void Deliver(object message, IActorRef sender)
    {
        if (TrySend(message, sender))
            return;
        if (_held.Count == Capacity)
        {
            _held.Dequeue();
            if (!_hasDropped)
                _log.Warning(
                    "{0} messages for {1} are waiting for a primary: dropping the oldest",
                    Capacity,
                    _setup.Name
                );
            _hasDropped = true;
        }

        _held.Enqueue((message, sender));
    }

    private void SendHeld()
    {
        while (_held.TryPeek(out var next) && TrySend(next.Message, next.Sender))
            _held.Dequeue();
        _hasDropped &= _held.Count > 0;
    }

    /// <returns>False while there is no destination.</returns>
    private bool TrySend(object message, IActorRef sender)
    {
        if (_actor is { } actor)
        {
            actor.Tell(message, sender);
            return true;
        }

        if (
            _view is not { } view
            || view.Epoch < _newest
            || view.Primary.Node == _setup.Self
            || _silent.Contains(view.Primary.Node)
            || _setup.Directory.Actor(view.Primary.Node, Self.Path.Name) is not { } there
        )
            return false;
        if (Write(message, view.Epoch) is { } written)
            there.Tell(written, sender);
        return true;
    }

    /// <summary>
    /// Serializes the message with the serializer bound to its type, and wraps it in one of the node's own messages, whose authentication
    /// trailer identifies the sender.
    /// </summary>
    private ActorMessage? Write(object message, Epoch epoch)
    {
        try
        {
            return Serialization.WithTransport(_system, () =>
            {
                var serializer = _system.Serialization.FindSerializerFor(message);
                return new ActorMessage(
                    epoch,
                    serializer.Identifier,
                    Serialization.ManifestFor(serializer, message),
                    new Bytes(serializer.ToBinary(message))
                );
            });
        }
        catch (Exception failed)
        {
            _log.Error(failed, "dropped a {0} for {1}: it cannot be serialized", message.GetType(), _setup.Name);
            return null;
        }
    }
}

/// <param name="Name">The actor's name.</param>
/// <param name="Timeout">How long the actor may drain its mailbox after its term is lost.</param>
internal sealed record PrimaryActorSetup(
    string Name,
    NodeId Self,
    PeerDirectory Directory,
    IActorRef Voter,
    TimeSpan Timeout
);
