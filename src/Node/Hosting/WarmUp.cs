using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Drivers;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Voting;
using Failover.Messages;
using Failover.Monitor.Policy;

namespace Failover.Node.Hosting;

/// <summary>
/// Simulates a three-node failover in memory before the first real one. .NET compiles much of the code on first use, and JIT compilation
/// would otherwise dominate the time of a promotion. A native build does not need it.
/// </summary>
/// <remarks>
/// It uses the production components and message serialization, with a simulated clock, network and disk: messages arrive at once, and time
/// advances when none is pending.
/// </remarks>
internal sealed class WarmUp
{
    private static readonly PartitionId Partition = new(0);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);
    private const int MaxTicks = 2_000;

    private readonly WireSerializer _wire;
    private readonly List<WarmUpPeer> _peers;
    private readonly Queue<Action> _messages = new();
    private Instant _now;

    private WarmUp(WireSerializer wire)
    {
        _wire = wire;
        ImmutableArray<NodeId> nodes = [new("a"), new("b"), new("c")];
        _peers = [.. nodes.Select(node => new WarmUpPeer(this, node, nodes))];
        foreach (var peer in _peers)
        {
            foreach (var other in _peers.Where(p => p != peer))
                other.Tell(new VoterInput.PeerAdmitted(peer.Node, WarmUpPeer.Run));
            TellOthers(peer, HeartbeatLinkState.Connected);
        }

        _peers[0].Tell(new VoterInput.MonitorRuns(true));
    }

    /// <returns>The state in which a second primary acknowledged a write; null if none did.</returns>
    public static FormationState? Run(ActorSystem system)
    {
        var rehearsal = new WarmUp(new WireSerializer((ExtendedActorSystem)system));
        if (rehearsal.WriteSomething() is not { } first)
            return null;
        rehearsal._peers.Remove(first);
        rehearsal.TellOthers(first, HeartbeatLinkState.Lost);
        rehearsal.TellOthers(first, HeartbeatLinkState.Refused);
        return rehearsal.WriteSomething()?.Policy.State;
    }

    /// <summary>Loads the code that reacts to a failover on a real node, and that cannot run here without side effects.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Trimmed code needs no preparation.")]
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
            typeof(Heartbeats.HeartbeatConnection),
            typeof(Heartbeats.HeartbeatDialer),
            typeof(Heartbeats.HeartbeatListener),
            typeof(LoopConnection),
            typeof(LoopTransport),
            typeof(HostedReplicas),
            typeof(ReplicaChannel),
            typeof(Monitor.MonitorActor),
            typeof(PartitionLog),
            typeof(ObserverActor),
            typeof(Replication.DataActor),
            typeof(Replication.BlockedClients),
            typeof(Replication.ChangePublisher),
            typeof(Replication.RedisExecutors),
            typeof(Replication.ReplyFlowControl),
            typeof(Replication.ReplySender),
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
        Replication.ReplySender.WarmUp();
        new PartitionLog(system).Write(Partition, "", "", _ => { });

        NodeInfo[] nodes = [Node("a"), Node("b")];
        var (sentinel, subscribers) = (
            new Redis.SentinelEvents(nodes[1].Node, "warm-up"),
            new Failover.Redis.Server.PubSub()
        );
        for (var dead = 0; dead < nodes.Length; dead++)
            sentinel.Step(new(default, dead, [nodes[dead].Node], [.. nodes[dead..]]), hasMajority: true, TimeSpan.Zero);
        subscribers.Deliver("", "");

        static NodeInfo Node(string name) =>
            new(new(name), WarmUpPeer.Run, ["data"], "", "", "", 0, "") { Redis = "redis://127.0.0.1:1" };
    }

    /// <returns>The primary that has acknowledged the write; null if none did.</returns>
    private WarmUpPeer? WriteSomething()
    {
        for (var tick = 0; tick < MaxTicks; tick++)
        {
            while (_messages.TryDequeue(out var message))
                message();
            if (_peers.Find(p => p.HasAcknowledged) is { } primary)
                return primary;
            _now += Tick;
            foreach (var peer in _peers)
                peer.OnTick();
        }

        return null;
    }

    private void Send(NodeId to, Action<WarmUpPeer> message)
    {
        if (_peers.Find(p => p.Node == to) is { } peer)
            _messages.Enqueue(() => message(peer));
    }

    /// <summary>Serializes and deserializes a message, as the network would.</summary>
    private T Sent<T>(T message)
        where T : IWireMessage => (T)_wire.FromBinary(_wire.ToBinary(message), _wire.Manifest(message));

    private void TellOthers(WarmUpPeer about, HeartbeatLinkState link)
    {
        foreach (var peer in _peers.Where(p => p != about))
            peer.Tell(new VoterInput.LinkChanged(about.Node, WarmUpPeer.Run, link));
    }

    /// <summary>One simulated node.</summary>
    private sealed class WarmUpPeer : IVoterHost, IPolicyHost, IReplicaHost
    {
        public static readonly Incarnation Run = new(1);

        private readonly WarmUp _stage;
        private readonly VoterDriver _voter;
        private readonly ReplicaDriver _replica;
        private readonly PolicyDriver _policy;
        private long _requests;

        public WarmUpPeer(WarmUp stage, NodeId node, ImmutableArray<NodeId> nodes)
        {
            (_stage, Node) = (stage, node);
            var nodeStatus = new SharedNodeStatus(1);
            var replica = new Replica(
                new ReplicaOptions
                {
                    Self = new ReplicaId(node, new DataId(Guid.NewGuid())),
                    Partition = Partition,
                    Run = Run,
                    Memory = new Core.Memory.NodeMemory(new(1 << 30)).OpenAccount(),
                    Pages = new Core.Store.Pages.SlabPool(new ProcessSlabs(usesHugePages: false)),
                },
                Snapshot.Empty,
                [],
                nodeStatus.LeaseOf(Partition)
            );
            _replica = new ReplicaDriver(replica, Partition, nodeStatus, Tick, this);
            _replica.Begin();
            var options = new VoterOptions
            {
                Self = node,
                Incarnation = Run,
                Voters = new VoterConfiguration(nodes, []),
                // Without a profile, nothing plans the placement. A stand-in first does that in the step that proposes the failover.
                Profile = new NodeProfile(Zone: "", HasData: true, MayMonitor: true),
            };
            _voter = new VoterDriver(new Voter(options, nodeStatus, AcceptorState.Initial, formation: null, Now), this);
            var policy = new PolicyOptions
            {
                Self = node,
                Voters = nodes,
                NewFormation = new FormationId(Guid.NewGuid()),
                Detection = new DetectionOptions(),
                // The first node becomes primary. Losing the Monitor with it covers the most code.
                PolicyRole = node == nodes[0] ? PolicyRole.Monitor : PolicyRole.StandIn,
            };
            Policy = new MonitorPolicy(policy);
            _policy = new PolicyDriver(Policy, this);
            _voter.Add(_policy);
        }

        public NodeId Node { get; }

        public MonitorPolicy Policy { get; }

        public bool HasAcknowledged { get; private set; }

        public Instant Now => _stage._now;

        public WallTime WallNow => default;

        public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(1);

        /// <summary>Checks the deadlines of all components.</summary>
        public void OnTick()
        {
            Tell(VoterInput.DeadlineReached.Instance);
            _replica.Tell(ReplicaInput.DeadlineReached.Instance);
            _policy.Tell(PolicyInput.DeadlineReached.Instance);
            if (_replica.Replica.Serves && !HasAcknowledged)
                WriteAsForwarded();
        }

        private void WriteAsForwarded()
        {
            var session = new SessionStamp(Node.Value, ++_requests, 1) { Since = Position.Zero };
            var write = _stage.Sent(
                new Request.Write(_requests, Partition, new Command.Put("key", "1"), session)
                {
                    Deadline = new(Run, Now + Timeout),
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
                    foreach (var other in _stage._peers.Where(p => p != this))
                        _stage.Send(other.Node, p => p.Tell(new VoterInput.HeartbeatReceived(beat.Heartbeat, this)));
                    break;
                case VoterEffect.Vote grants:
                    var frame = HeartbeatCodec.Encode(grants.Responses)[HeartbeatCodec.HeaderBytes..];
                    var votes = new VoterInput.LeaseResponsesReceived((LeaseResponses)HeartbeatCodec.Decode(frame));
                    _stage.Send(((WarmUpPeer)grants.Link).Node, p => p.Tell(votes));
                    break;
                case VoterEffect.Send send:
                    var encoded = HeartbeatCodec.Encode(new RegisterEnvelope(Node, send.Message));
                    var vote = (RegisterEnvelope)HeartbeatCodec.Decode(encoded.AsSpan(HeartbeatCodec.HeaderBytes));
                    // The voter's host compares messages, to encode equal ones once.
                    _ = vote.Message.Equals(send.Message);
                    _stage.Send(send.To, p => p.Tell(new VoterInput.Received(Node, vote.Message)));
                    break;
                case VoterEffect.SaveVotes:
                    Tell(VoterInput.VotesSaved.Instance);
                    break;
            }
        }

        public void Perform(PolicyEffect effect, PolicyDriver from) { }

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
                case ReplicaEffect.Response { Outcome: RequestOutcome.Written written }:
                    HasAcknowledged = _stage.Sent(new Response(_requests, written)).Outcome is RequestOutcome.Written;
                    break;
            }
        }
    }
}
