using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Failover.Core.Detection;
using Failover.Core.Nodes;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Monitor.Policy;

namespace Failover.Node.Hosting;

/// <summary>
/// Plays a failover of three nodes in memory before the first real one. .NET compiles much of the code when it first runs,
/// and a promotion would wait longer for that than for anything else.
/// </summary>
/// <remarks>
/// The parts are those of production, down to the bytes of the messages. Clock, network and disk are not: a message arrives
/// at once, and time passes when none is left.
/// </remarks>
internal sealed class WarmUp
{
    private static readonly PartitionId Partition = new(0);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);
    private const int MostTicks = 2_000;

    private readonly WireSerializer _wire;
    private readonly List<Player> _players;
    private readonly Queue<Action> _messages = new();
    private Instant _now;

    private WarmUp(WireSerializer wire)
    {
        _wire = wire;
        ImmutableArray<NodeId> nodes = [new("a"), new("b"), new("c")];
        _players = [.. nodes.Select(node => new Player(this, node, nodes))];
        foreach (var player in _players)
        {
            foreach (var other in _players.Where(p => p != player))
                other.Tell(new VoterInput.NodeMet(player.Node, Player.Run));
            TellOthers(player, ProbeState.Connected);
        }

        _players[0].Tell(new VoterInput.MonitorRuns(true));
    }

    /// <returns>The state in which a second primary acknowledged a write; null if none did.</returns>
    public static FormationState? Run(ActorSystem system)
    {
        var rehearsal = new WarmUp(new WireSerializer((ExtendedActorSystem)system));
        if (rehearsal.WriteSomething() is not { } first)
            return null;
        rehearsal._players.Remove(first);
        rehearsal.TellOthers(first, ProbeState.Lost);
        rehearsal.TellOthers(first, ProbeState.Refused);
        return rehearsal.WriteSomething()?.Policy.State;
    }

    /// <summary>Loads the code that reacts to a failover on a real node, and that cannot run here without side effects.</summary>
    public static void PrepareHosts(ActorSystem system)
    {
        const BindingFlags Declared =
            BindingFlags.DeclaredOnly
            | BindingFlags.Public
            | BindingFlags.NonPublic
            | BindingFlags.Instance
            | BindingFlags.Static;
        Type[] hosts =
        [
            typeof(Heartbeats.ProbeConnection),
            typeof(Heartbeats.ProbeDialer),
            typeof(Heartbeats.ProbeListener),
            typeof(LoopConnection),
            typeof(LoopTransport),
            typeof(HostedReplicas),
            typeof(ReplicaChannel),
            typeof(Monitor.MonitorActor),
            typeof(PartitionLog),
            typeof(ObserverActor),
            typeof(Replication.DataActor),
            typeof(Router),
        ];
        foreach (
            var method in hosts
                .SelectMany(type =>
                    type.GetNestedTypes(Declared)
                        .Where(nested => nested.IsDefined(typeof(CompilerGeneratedAttribute)))
                        .Append(type)
                )
                .SelectMany(type => type.GetMethods(Declared))
                .Where(m => !m.IsAbstract && !m.ContainsGenericParameters)
        )
            RuntimeHelpers.PrepareMethod(method.MethodHandle);
        ReplicaChannel.WarmUp();
        Replication.DataActor.WarmUp();
        new PartitionLog(system).Write(Partition, "", "", _ => { });

        NodeInfo[] nodes = [Node("a"), Node("b")];
        var (sentinel, subscribers) = (
            new Redis.SentinelEvents(nodes[1].Node, "warm-up"),
            new Failover.Redis.Server.PubSub()
        );
        for (var dead = 0; dead < nodes.Length; dead++)
            sentinel.Step(new(default, dead, [nodes[dead].Node], [.. nodes[dead..]]), hasMajority: true, TimeSpan.Zero);
        subscribers.Deliver([], []);

        static NodeInfo Node(string name) =>
            new(new(name), Player.Run, ["data"], "", "", "", 0, "") { Redis = "redis://127.0.0.1:1" };
    }

    /// <returns>The primary that has acknowledged the write; null if none did.</returns>
    private Player? WriteSomething()
    {
        for (var tick = 0; tick < MostTicks; tick++)
        {
            while (_messages.TryDequeue(out var message))
                message();
            if (_players.Find(p => p.HasAcknowledged) is { } primary)
                return primary;
            _now += Tick;
            foreach (var player in _players)
                player.OnTick();
        }

        return null;
    }

    private void Send(NodeId to, Action<Player> message)
    {
        if (_players.Find(p => p.Node == to) is { } player)
            _messages.Enqueue(() => message(player));
    }

    /// <summary>As the receiver reads it.</summary>
    private T Sent<T>(T message)
        where T : IWireMessage => (T)_wire.FromBinary(_wire.ToBinary(message), _wire.Manifest(message));

    private void TellOthers(Player about, ProbeState link)
    {
        foreach (var player in _players.Where(p => p != about))
            player.Tell(new VoterInput.LinkChanged(about.Node, Player.Run, link));
    }

    /// <summary>One node.</summary>
    private sealed class Player : IVoterHost, IDeciderHost, IReplicaHost
    {
        public static readonly Incarnation Run = new(1);

        private readonly WarmUp _stage;
        private readonly VoterStation _voter;
        private readonly ReplicaStation _replica;
        private readonly DeciderStation _decider;
        private long _requests;

        public Player(WarmUp stage, NodeId node, ImmutableArray<NodeId> nodes)
        {
            (_stage, Node) = (stage, node);
            var board = new StatusBoard(1);
            var replica = new Replica(
                new ReplicaOptions
                {
                    Self = new ReplicaId(node, new DataId(Guid.NewGuid())),
                    Partition = Partition,
                    Run = Run,
                    Memory = new Core.Memory.NodeMemory(new(1 << 30)).OpenAccount(),
                },
                Snapshot.Empty,
                [],
                board.LeaseOf(Partition)
            );
            _replica = new ReplicaStation(replica, Partition, board, Tick, this);
            _replica.Begin();
            var options = new VoterOptions
            {
                Self = node,
                Incarnation = Run,
                Voters = new Electorate(nodes, []),
                // Without a profile, nothing plans the placement. A stand-in first does that in the step that proposes the failover.
                Profile = new NodeProfile(Zone: "", HasData: true, MayMonitor: true),
            };
            _voter = new VoterStation(new Voter(options, board, AcceptorState.Initial, formation: null, Now), this);
            var policy = new PolicyOptions
            {
                Self = node,
                Voters = nodes,
                NewFormation = new FormationId(Guid.NewGuid()),
                Detection = new DetectionOptions(),
                // The first node becomes primary. Losing the Monitor with it covers the most code.
                Mandate = node == nodes[0] ? Mandate.Monitor : Mandate.StandIn,
            };
            Policy = new MonitorPolicy(policy);
            _decider = new DeciderStation(Policy, this);
            _voter.Add(_decider);
        }

        public NodeId Node { get; }

        public MonitorPolicy Policy { get; }

        public bool HasAcknowledged { get; private set; }

        public Instant Now => _stage._now;

        public WallTime WallNow => default;

        public TimeSpan Patience { get; } = TimeSpan.FromSeconds(1);

        /// <summary>Looks at everybody's deadlines.</summary>
        public void OnTick()
        {
            Tell(VoterInput.DeadlineReached.Instance);
            _replica.Tell(ReplicaInput.DeadlineReached.Instance);
            _decider.Tell(PolicyInput.DeadlineReached.Instance);
            if (_replica.Replica.Serves && !HasAcknowledged)
                WriteAsForwarded();
        }

        private void WriteAsForwarded()
        {
            var session = new SessionStamp(Node.Value, ++_requests, 1) { Since = Position.Zero };
            var write = _stage.Sent(
                new Request.Write(_requests, Partition, new Command.Put("key", "1"), session)
                {
                    Deadline = new(Run, Now + Patience),
                }
            );
            _replica.Tell(
                new ReplicaInput.Write(new RequestToken(write.Id), write.Command, write.Session)
                {
                    Deadline = write.Deadline,
                }
            );
        }

        public void Tell(VoterInput input) => _voter.Tell(input);

        public void Tell(PartitionId partition, ReplicaInput input) => _replica.Tell(input);

        public void Perform(VoterEffect effect)
        {
            switch (effect)
            {
                case VoterEffect.Beat beat:
                    foreach (var other in _stage._players.Where(p => p != this))
                        _stage.Send(other.Node, p => p.Tell(new VoterInput.HeartbeatReceived(beat.Heartbeat, this)));
                    break;
                case VoterEffect.Vote grants:
                    var frame = ProbeCodec.Encode(grants.Votes)[ProbeCodec.HeaderBytes..];
                    var votes = new VoterInput.VotesReceived((Votes)ProbeCodec.Decode(frame));
                    _stage.Send(((Player)grants.Link).Node, p => p.Tell(votes));
                    break;
                case VoterEffect.Send send:
                    var encoded = ProbeCodec.Encode(new RegisterEnvelope(Node, send.Message));
                    var vote = (RegisterEnvelope)ProbeCodec.Decode(encoded.AsSpan(ProbeCodec.HeaderBytes));
                    // The voter's host compares messages, to encode equal ones once.
                    _ = vote.Message.Equals(send.Message);
                    _stage.Send(send.To, p => p.Tell(new VoterInput.Received(Node, vote.Message)));
                    break;
                case VoterEffect.SaveVotes:
                    Tell(VoterInput.VotesSaved.Instance);
                    break;
            }
        }

        public void Perform(PolicyEffect effect, DeciderStation from) { }

        public void Perform(ReplicaEffect effect)
        {
            switch (effect)
            {
                case ReplicaEffect.Append append:
                    _replica.Tell(new ReplicaInput.Persisted(append.Entries[^1].Position));
                    break;
                case ReplicaEffect.Send send:
                    var entries = _stage.Sent(new ReplicaEnvelope(Partition, Node, send.Message));
                    _stage.Send(send.To, p => p._replica.Tell(new ReplicaInput.Received(Node, entries.Message)));
                    break;
                case ReplicaEffect.ScheduleFlush:
                    _replica.Tell(ReplicaInput.Flush.Instance);
                    break;
                case ReplicaEffect.Answer { Outcome: RequestOutcome.Written written }:
                    HasAcknowledged = _stage.Sent(new Answer(_requests, written)).Outcome is RequestOutcome.Written;
                    break;
            }
        }
    }
}
