using System.Globalization;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Drivers;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Node.Membership;
using Failover.Node.Metrics;

namespace Failover.Node.Heartbeats;

/// <summary>
/// Hosts this node's <see cref="Voter"/>: heartbeats, votes and proposals. It has its own thread and connections, so that load on the data
/// path cannot starve it.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "PostStop disposes the writer.")]
internal sealed class HeartbeatActor : ReceiveActor, IVoterHost
{
    private static readonly TimeSpan WarnAgainAfter = TimeSpan.FromMinutes(10);

    private readonly VoterSetup _setup;
    private readonly VoterDriver _voter;
    private readonly VoteWriter _writer;
    private readonly Dictionary<NodeId, HeartbeatDialer> _dialers = [];

    /// <summary>The peers whose heartbeat port has accepted a connection, and has not refused one since.</summary>
    private readonly HashSet<NodeId> _listening = [];
    private readonly Dictionary<PolicyDriver, IActorRef> _policies = [];
    private readonly List<IActorRef> _observers = [];
    private readonly List<IActorRef> _readers = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _self = Context.Self;
    private readonly MessageAuthenticator _authenticator = MessageAuthenticator.Of(Context.System);
    private readonly Action _onDeadline;
    private (RegisterMessage? Message, byte[] Frame) _encoded = (null, []);
    private bool _isSavingFormation;
    private InvalidHeartbeatFrame? _garbage;
    private Instant _garbageSaidAt;

    public HeartbeatActor(VoterSetup setup)
    {
        _setup = setup;
        _onDeadline = () => _self.Tell(VoterInput.DeadlineReached.Instance);
        _voter = new VoterDriver(
            new Voter(setup.Options, setup.NodeStatus, setup.Memory.Votes, setup.Memory.Formation, setup.Clock.Now),
            this
        );
        _writer = new VoteWriter(setup.Memory, _self);

        Receive<VoterInput.LinkChanged>(OnLinkChanged);
        Receive<VoterInput>(_voter.Tell);
        Receive<RegisterEnvelope>(m => _voter.Tell(new VoterInput.Received(m.From, m.Message)));
        Receive<ProposeChange>(m => _voter.Tell(new VoterInput.Propose(Sender, m.Change, WallNow, m.Timeout)));
        Receive<ActorIdentity>(OnPingReply);
        Receive<AddPolicy>(OnAddPolicy);
        Receive<ReadFormation>(_ => OnReadFormation());
        Receive<ObserveNodes>(_ => OnObserve());
        Receive<PeerAdmitted>(m => OnPeerAdmitted(m.Node));
        Receive<PeerRemoved>(m => OnPeerRemoved(m.Node.Node));
        Receive<InvalidHeartbeatFrame>(OnGarbage);
        Receive<HeartbeatBlocked>(m =>
            _log.Warning(
                "heartbeat port {0} of {1} is unreachable: is a firewall blocking it? The port is set by failover.probe.port on that node",
                m.Port,
                m.Node
            )
        );
        Receive<VoteWriter.FormationWritten>(OnFormationSaved);
        Receive<VoteWriter.VotesWritten>(OnSaved);
        Receive<Terminated>(m => Forget(m.ActorRef));
    }

    public Instant Now => _setup.Clock.Now;

    public WallTime WallNow => _setup.Clock.WallNow;

    TimeSpan? IVoterHost.SyncTime => _setup.Memory.SyncTime;

    bool IVoterHost.IsSavingFormation => _isSavingFormation;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
        Context.System.EventStream.Subscribe(Self, typeof(PeerRemoved));
        _voter.Tell(VoterInput.DeadlineReached.Instance);
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _setup.Loop.Alarm(null);
        foreach (var dialer in _dialers.Values)
            dialer.Dispose();
        _writer.Dispose();
    }

    public void Tell(PartitionId partition, ReplicaInput input) => _setup.Replica(partition)?.Tell(input);

    public void Tell(PolicyDriver policy, PolicyInput input)
    {
        if (_policies.TryGetValue(policy, out var actor))
            actor.Tell(input);
    }

    public void Tell(AdmissionInput input) => Context.System.EventStream.Publish(input);

    public void Tell(RouterInput input) => Context.System.EventStream.Publish(input);

    public void WakeVoter(Instant at) => _setup.Loop.Alarm(at - Now, _onDeadline);

    /// <summary>Publishes the peer statuses before the effects run, so that anyone who is notified reads current ones.</summary>
    public void Stepped(List<VoterEffect> effects)
    {
        if (!effects.Exists(e => e is VoterEffect.Observed or VoterEffect.Beat))
            return;
        var now = Now;
        var peerStatuses = _voter.Voter.PeerStatuses(now);
        _setup.PeerStatuses.Publish(peerStatuses);
        _setup.PeerLimits.Update(peerStatuses, now);
    }

    public void Perform(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.Beat beat:
                Send(beat.Heartbeat);
                break;
            case VoterEffect.Vote vote:
                Send(vote.Responses, (HeartbeatConnection)vote.Link, vote.To);
                break;
            case VoterEffect.Send send:
                Send(send.To, send.Message);
                break;
            case VoterEffect.ProbeDataLink probe:
                // Akka.NET replies to Identify itself, on the connections that also carry the log.
                var id = string.Create(CultureInfo.InvariantCulture, $"{probe.To} {probe.SentAt.SinceStart.Ticks}");
                _setup.Directory.Actor(probe.To, ActorNames.Voter)?.Tell(new Identify(id), _self);
                break;
            case VoterEffect.SaveVotes save:
                _writer.Save(save.State);
                break;
            case VoterEffect.StartReplica start:
                _setup.PartitionHost.Tell(start);
                break;
            case VoterEffect.SaveFormation save:
                _isSavingFormation = true;
                _writer.Save(save.Formation);
                break;
            case VoterEffect.StateLearned learned:
                Context.System.EventStream.Publish(new StateLearned(learned.State));
                break;
            case VoterEffect.FormationRead read:
                OnRead(read.State);
                break;
            case VoterEffect.ProposalEnded ended:
                OnProposalEnded(ended);
                break;
            case VoterEffect.Observed observed:
                foreach (var observer in _observers)
                    observer.Tell(observed);
                break;
            case VoterEffect.LogMessage logged:
                _log.Info("{0}", logged.Message);
                Context.System.EventStream.Publish(new OperatorEvent(logged.Kind, logged.Message));
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"Unhandled effect: {effect}");
        }
    }

    private void Send(Heartbeat heartbeat)
    {
        // Normally all peers have the same base, and share the frame.
        (Heartbeat? Base, byte[]? Bytes) frame = default;
        foreach (var dialer in _dialers.Values)
        {
            if (dialer.Connection is not { } connection)
                continue;
            var known = connection.Sent.Heartbeat;
            if (frame.Bytes is null || !ReferenceEquals(frame.Base, known))
                frame = (known, HeartbeatCodec.Encode(heartbeat, known));
            if (connection.TrySend(HeartbeatCodec.Sign(frame.Bytes, _authenticator, dialer.Process)))
                connection.Sent.Advance(heartbeat);
        }
    }

    private void Send(LeaseResponses responses, HeartbeatConnection connection, ProcessId to)
    {
        var frame = HeartbeatCodec.Encode(responses, connection.Sent.Responses);
        if (connection.TrySend(HeartbeatCodec.Sign(frame, _authenticator, to)))
            connection.Sent.Advance(responses);
    }

    /// <summary>Uses the heartbeat connection if the message fits, so that it does not queue behind data.</summary>
    private void Send(NodeId to, RegisterMessage message)
    {
        var envelope = new RegisterEnvelope(_setup.Options.Self, message);
        if (_dialers.GetValueOrDefault(to) is { } dialer)
        {
            // A large state goes to many peers in a row.
            if (_encoded.Message != message)
                _encoded = (message, HeartbeatCodec.Encode(envelope));
            if (dialer.TrySend(HeartbeatCodec.Sign(_encoded.Frame, _authenticator, dialer.Process)))
                return;
        }

        _setup.Directory.Actor(to, ActorNames.Voter)?.Tell(envelope);
    }

    private void OnLinkChanged(VoterInput.LinkChanged changed)
    {
        _voter.Tell(changed);
        var (node, incarnation, link) = changed;
        if (_setup.Directory.Find(node)?.Incarnation != incarnation)
            return;
        // Only the first refusal counts. The port keeps refusing while the next process starts with another one.
        if (link == HeartbeatLinkState.Connected)
            _listening.Add(node);
        else if (link == HeartbeatLinkState.Refused && _listening.Remove(node))
            _setup.Directory.OnExited(node);
    }

    private void OnPingReply(ActorIdentity reply)
    {
        if (reply.MessageId is string id && id.Split(' ') is [var node, var sent] && long.TryParse(sent, out var ticks))
            _voter.Tell(new VoterInput.DataLinkReplied(new(node), new Instant(new TimeSpan(ticks))));
    }

    /// <summary>Rate-limits the warning about a client that keeps sending the same invalid frame.</summary>
    private void OnGarbage(InvalidHeartbeatFrame garbage)
    {
        var now = Now;
        if (_garbage?.What == garbage.What && now - _garbageSaidAt < WarnAgainAfter)
            return;
        (_garbage, _garbageSaidAt) = (garbage, now);
        _log.Warning("closed a heartbeat connection: {0}", garbage.What);
    }

    private void OnFormationSaved(VoteWriter.FormationWritten saved)
    {
        if (saved.Failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        _isSavingFormation = false;
        _voter.FormationSaved();
    }

    private void OnSaved(VoteWriter.VotesWritten saved)
    {
        switch (saved.Failure)
        {
            case null:
                _voter.Tell(VoterInput.VotesSaved.Instance);
                break;
            case StorageException failed:
                _voter.Tell(new VoterInput.VotesLost(failed.Message));
                break;
            case { } unexpected:
                ExceptionDispatchInfo.Throw(unexpected);
                break;
        }
    }

    private void OnProposalEnded(VoterEffect.ProposalEnded ended)
    {
        var outcome = ended.Outcome switch
        {
            ProposalOutcome.Done => "committed",
            ProposalOutcome.Refused => "conflict",
            _ => "no-majority",
        };
        _setup.Metrics.RegisterRound(ended.Took, outcome);
        (ended.ReplyTo as IActorRef)?.Tell(new ChangeEnded(ended.Change, ended.Outcome));
    }

    private void OnReadFormation()
    {
        if (_voter.Voter.IsRead)
            Sender.Tell(new FormationRead(_voter.Voter.State));
        else
            _readers.Add(Sender);
    }

    private void OnRead(FormationState? state)
    {
        // An earlier state may have been published before all local actors had subscribed.
        if (state is not null)
            Context.System.EventStream.Publish(new StateLearned(state));
        foreach (var reader in _readers)
            reader.Tell(new FormationRead(state));
        _readers.Clear();
    }

    private void OnAddPolicy(AddPolicy add)
    {
        Context.Watch(Sender);
        _policies[add.Policy] = Sender;
        _voter.Add(add.Policy);
    }

    private void Forget(IActorRef ended)
    {
        _observers.Remove(ended);
        foreach (var (policy, _) in _policies.Where(d => d.Value.Equals(ended)).ToArray())
        {
            _policies.Remove(policy);
            _voter.Remove(policy);
        }
    }

    private void OnObserve()
    {
        Context.Watch(Sender);
        _observers.Add(Sender);
        foreach (var observed in _voter.Voter.Everybody(Now))
            Sender.Tell(observed);
    }

    private void OnPeerRemoved(NodeId node)
    {
        if (_dialers.Remove(node, out var dialer))
            dialer.Dispose();
        _voter.Tell(new VoterInput.PeerRemoved(node));
    }

    private void OnPeerAdmitted(NodeInfo node)
    {
        if (node.Node == _setup.Options.Self)
            return;
        _voter.Tell(new VoterInput.PeerAdmitted(node.Node, node.Incarnation));
        _listening.Remove(node.Node);
        if (_dialers.Remove(node.Node, out var previous))
            previous.Dispose();
        _dialers[node.Node] = new HeartbeatDialer(
            node,
            _self,
            _setup.Loop,
            _authenticator,
            HeartbeatTls.Of(Context.System, _setup.Directory)
        );
        _dialers[node.Node].Start();
    }
}

/// <summary>The dependencies of the heartbeat actor.</summary>
/// <param name="Replica">The actor of a partition's replica on this node; null if the node holds no data.</param>
internal sealed record VoterSetup(
    VoterOptions Options,
    AcceptorStore Memory,
    SharedNodeStatus NodeStatus,
    PeerStatusTable PeerStatuses,
    PeerLimitUpdater PeerLimits,
    PeerDirectory Directory,
    MonotonicClock Clock,
    ActorLoop Loop,
    Func<PartitionId, IActorRef?> Replica,
    FailoverMetrics Metrics
)
{
    public IActorRef PartitionHost { get; init; } = ActorRefs.Nobody;
}

/// <summary>The voter's latest status of each node. Replaced as a whole; any thread may read it.</summary>
internal sealed class PeerStatusTable
{
    private volatile IReadOnlyDictionary<NodeId, PeerStatus> _peers = new Dictionary<NodeId, PeerStatus>();

    public IReadOnlyDictionary<NodeId, PeerStatus> Peers => _peers;

    public ClockSample? ClockOf(NodeId node) => _peers.GetValueOrDefault(node)?.Clock;

    public void Publish(IReadOnlyDictionary<NodeId, PeerStatus> peers) => _peers = peers;
}
