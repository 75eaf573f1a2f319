using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Memory;
using Failover.Core.Replication;
using Failover.Core.Voting;
using Failover.Monitor;
using Failover.Monitor.Policy;
using Failover.Node.Feed;
using Failover.Node.Heartbeats;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Node.Redis;
using Failover.Node.Replication;
using Failover.Node.Routing;
using Failover.Node.Services;
using Failover.Node.Sites;
using Failover.Redis.Commands;
using Failover.Redis.Server;

namespace Failover.Node.Hosting;

/// <summary>
/// Wires a node's actors in dependency order: voter, replicas, Monitor, router. The directory comes last, in <see cref="NodeAnnouncer"/>.
/// </summary>
internal sealed partial class NodeActors : IDisposable
{
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeSettings _settings;
    private readonly NodeRuntime _runtime;
    private readonly ILogger _log;
    private readonly ChangeFeed _feed;
    private readonly LocalRoutes _local;
    private readonly ReplicaDisk _replicaDisk;
    private readonly HostedReplicas _replicas;
    private readonly IActorRef _partitionHost;
    private readonly IActorRef _voter;
    private readonly HeartbeatListener _heartbeats;
    private readonly SiteLifecycle? _site;

    /// <exception cref="StorageException">The node's files cannot be read.</exception>
    /// <exception cref="SettingsException">The heartbeat port cannot be bound, or an operator's program is missing.</exception>
    public NodeActors(
        NodeSettings settings,
        NodeDirectory disk,
        ActorSystem system,
        FailoverMetrics metrics,
        PrimaryServices services,
        ILoggerFactory loggers,
        CertificateFile? httpCertificate = null,
        NodeMemory? memory = null,
        LoadProgress? loading = null
    )
    {
        _settings = settings;
        _log = loggers.CreateLogger<NodeActors>();
        _runtime = new NodeRuntime(settings, disk, system, metrics, _log);
        var (nodeStatus, directory, stateCache) = (_runtime.NodeStatus, _runtime.Directory, _runtime.StateCache);
        Memory = memory ?? new NodeMemory(settings.Memory, new(new ProcessSlabs(settings.HugePages)));
        RedisLimits = RedisConnections.LimitsOf(settings, Memory);
        _feed = new ChangeFeed(TimeProvider.System, settings.Memory[MemoryUse.Watches]);
        PubSub = new PubSub { IsCluster = settings.Redis.IsCluster };
        var dataLoop = LoopDispatcher.LoopOf(system, LoopDispatcher.Data);
        _local = new LocalRoutes
        {
            Loop = dataLoop,
            Notices = new CommitNotices(dataLoop, directory),
            Memory = Memory,
        };
        loading ??= new(settings.Memory);
        _replicaDisk = new ReplicaDisk(settings, disk, metrics, _local, Memory.Pages, loading, _log);
        var membership = new MembershipLifecycle(_runtime);
        membership.FinishRecovery(_replicaDisk);
        var votes = new AcceptorStore(disk);
        var remembered = votes.Votes.State?.Formation == votes.Formation ? votes.Votes.State : null;
        if (remembered is not null)
            stateCache.LearnPartitions(remembered);
        _site = settings.Site is null ? null : new SiteLifecycle(_runtime, settings.Site, Memory.Pages);
        Secrets = new SecretSource(new SettingsReader(settings.Config, "failover"), TimeProvider.System, LogSecret);
        nodeStatus.Signs = !Secrets.Current.IsEmpty;
        if (
            !nodeStatus.Signs
            && !NetworkExposure.HasMutualTls(settings)
            && !IPAddress.IsLoopback(IPAddress.Parse(settings.AnnouncedProbeHost))
        )
            LogNoSecret(settings.AnnouncedProbeHost);
        Tails = new TailFiles(Path.Combine(settings.DataDirectory, "tails"));
        // With two sites, neither acknowledges anything until it holds the site lease.
        if (settings.Site is not null)
            nodeStatus.SiteHeldUntil = null;
        Observer = new NodeObserver(settings.Node, TimeProvider.System);

        _runtime.StartCritical(Props.Create(() => new ObserverActor(Observer, stateCache, metrics)), "observer");
        membership.WatchForRemoval();
        _replicas = new HostedReplicas(
            settings,
            system,
            _replicaDisk,
            nodeStatus,
            _local,
            stateCache,
            SetupOf,
            StartFollowers,
            _log
        );
        lock (_replicas.Changing)
        {
            _partitionHost = _runtime.StartCritical(_replicas.Actor, "partition-host");
            _voter = StartVoter(votes, services);
            _heartbeats = ListenForHeartbeats();
            Application = new ApplicationLifecycle(
                _runtime,
                _voter,
                services,
                httpCertificate,
                wasPaused: remembered is { Paused: true }
            );
            _replicas.HostFirstReplicas(_voter, votes);
        }

        ReplicaChannel.Of(system).Received = _replicas.Deliver;
        ReplicaChannel.Of(system).Asked = _replicas.Deliver;
        if (settings.Health is { } health)
            Application.StartHealthChecks(health);
        var standIn = StartMonitoring();
        var positions = new LogPositions(nodeStatus, _runtime.PeerStatuses);
        var router = _runtime.StartCritical(
            Props
                .Create(() =>
                    new RouterActor(
                        settings.Node,
                        disk.Incarnation,
                        directory,
                        _runtime.Clock,
                        positions.Of,
                        _runtime.PeerStatuses.ClockOf,
                        _local
                    )
                )
                .WithDispatcher(LoopDispatcher.Data),
            ActorNames.Router
        );
        Context = new NodeContext(
            settings.Node,
            system,
            _runtime.Clock,
            directory,
            nodeStatus,
            _runtime.PeerStatuses,
            positions,
            _feed,
            stateCache,
            _voter,
            router,
            standIn,
            _replicas.Find,
            ReplicaTimeout: TimeSpan.FromSeconds(2)
        )
        {
            Remembered = remembered,
            ConfiguredVoters = settings.Voters,
            IsDurable = settings.Replication.Durable,
            BeginRecovery = membership.BeginRecovery,
            Local = _local,
            Memory = Memory,
            DataDirectory = settings.DataDirectory,
        };
        Announcer = new NodeAnnouncer(_runtime, _voter, _heartbeats, votes, Secrets, membership, httpCertificate);
        if (_site is not null)
            Sites = _site.Start(Context, Tails);
        else if (settings.HasData)
            _runtime.StartCritical(
                Props.Create(() => new MissingSiteWatch(nodeStatus, directory, _voter)),
                "missing-site-watch"
            );
    }

    /// <summary>Null if there is no second site.</summary>
    public SiteService? Sites { get; }

    public NodeObserver Observer { get; }

    public PubSub PubSub { get; }
    public NodeMemory Memory { get; }
    public RedisLimits RedisLimits { get; }

    public TailFiles Tails { get; }
    public SecretSource Secrets { get; }
    public NodeContext Context { get; }
    public ApplicationLifecycle Application { get; }
    public NodeAnnouncer Announcer { get; }

    public void Dispose()
    {
        _site?.Dispose();
        _heartbeats.Dispose();
        Secrets.Dispose();
        _replicaDisk.Dispose();
    }

    private IActorRef StartVoter(AcceptorStore votes, PrimaryServices services)
    {
        var setup = new VoterSetup(
            new VoterOptions
            {
                Self = _settings.Node,
                Incarnation = _runtime.Disk.Incarnation,
                Voters = _settings.Voters,
                Lease = _settings.Lease,
                Application = ApplicationLifecycle.LimitsOf(_settings, services),
                Registrations = ServiceRegistrations.Of(services.Types),
                Settings = ComparedSettings.Of(_settings),
                Profile = _settings.Profile,
                Detection = _settings.Detection,
            },
            votes,
            _runtime.NodeStatus,
            _runtime.PeerStatuses,
            new PeerLimitUpdater(_settings.Node, Memory),
            _runtime.Directory,
            _runtime.Clock,
            LoopDispatcher.LoopOf(_runtime.System),
            _replicas.Find,
            _runtime.Metrics
        )
        {
            PartitionHost = _partitionHost,
        };
        return _runtime.StartCritical(
            Props.Create(() => new HeartbeatActor(setup)).WithDispatcher(LoopDispatcher.Heartbeats),
            ActorNames.Voter
        );
    }

    private HeartbeatListener ListenForHeartbeats()
    {
        var address = _settings.ProbeAddress();
        try
        {
            return new HeartbeatListener(
                address,
                _settings.ProbePort,
                _voter,
                LoopDispatcher.LoopOf(_runtime.System),
                MessageAuthenticator.Of(_runtime.System),
                HeartbeatTls.Of(_runtime.System, _runtime.Directory)
            );
        }
        catch (SocketException error)
        {
            throw new SettingsException(
                $"probe port {_settings.ProbePort} on {_settings.ProbeHost} cannot be used: {error.Message}"
            );
        }
    }

    /// <summary>These run on every data node, whether or not it has a replica of the partition.</summary>
    private void StartFollowers(PartitionId partition)
    {
        Func<IActorRef?> replica = () => _replicas.Find(partition);
        _runtime.System.ActorOf(
            Props.Create(() => new ReplicaAddress(replica)).WithDispatcher(LoopDispatcher.Data),
            ActorNames.Data(partition)
        );
        Application.Follow(partition);
        _site?.StartCopier(partition, _replicas.Find);
    }

    private DataSetup SetupOf(PartitionId partition, DataId data)
    {
        var replication = _settings.Replication;
        var options = new ReplicaOptions
        {
            Self = new ReplicaId(_settings.Node, data),
            Partition = partition,
            Run = _runtime.Disk.Incarnation,
            Durable = replication.Durable,
            MinInSync = replication.MinInSync,
            ReplicaTimeout = replication.ReplicaTimeout,
            SwitchoverTimeout = replication.SwitchoverTimeout,
            Memory = Memory.OpenAccount(),
            Pages = Memory.Pages,
        };
        return new DataSetup(
            options,
            _runtime.Directory,
            _runtime.Clock,
            _runtime.NodeStatus,
            _voter,
            _runtime.Metrics,
            ProposalTimeout,
            replication.SnapshotAfter,
            Tails
        )
        {
            Local = _local,
            Limits = RedisLimits,
            PubSub = PubSub,
            SignOfLifeEvery = _settings.Detection.HungAfter * 0.4,
            Feed = _feed,
            DrainActors = () => _runtime.Proxies.IsEmpty ? null : _runtime.Proxies.Drain(partition, hasSuccessor: true),
            Retired = () => _partitionHost.Tell(new HostedReplicas.Retired(partition)),
        };
    }

    /// <returns>This node's stand-in for the Monitor, which also executes forced failovers.</returns>
    private IActorRef StartMonitoring()
    {
        var setup = new MonitorSetup(
            new PolicyOptions
            {
                Self = _settings.Node,
                Voters = _settings.Voters,
                Partitions = _settings.Partitions,
                NewFormation = new FormationId(Guid.NewGuid()),
                Detection = _settings.Detection,
                AbsenceTimeout = _settings.AbsenceTimeout,
                RecoveryWait = _settings.RecoveryWait,
                RebalanceAfter = _settings.RebalanceAfter,
                RebuildAfter = _settings.RebuildAfter,
                ConcurrentMoves = _settings.ConcurrentMoves,
                BackOffMin = _settings.BackOffMin,
                HealthBackOff = _settings.HealthBackOff,
                BackOffMax = _settings.BackOffMax,
                UpgradesItself = _settings.IsUpgradeAutomatic,
            },
            _voter,
            _runtime.Clock,
            (node, partition) => _runtime.Directory.Actor(node, ActorNames.Data(partition)),
            ProposalTimeout
        );
        _runtime.StartCritical(ClusterCollector.Props(_voter), "cluster-collector");
        _runtime.StartCritical(TerminationCollector.Props(_settings.Node, _voter), "termination-collector");
        _runtime.StartCritical(DeadMemberRemover.Props(_settings.Node, _voter, _runtime.Clock), "dead-member-remover");
        if (_settings.MayMonitor)
        {
            var singleton = ClusterSingletonManager.Props(
                MonitorActor.Props(setup, PolicyRole.Monitor),
                PoisonPill.Instance,
                ClusterSingletonManagerSettings.Create(_runtime.System).WithRole(NodeInfo.MonitorRole)
            );
            _runtime.System.ActorOf(singleton, ActorNames.Monitor);
        }

        return _runtime.StartCritical(
            MonitorActor.Props(setup, _settings.HasData ? PolicyRole.StandIn : PolicyRole.Operator),
            ActorNames.StandIn
        );
    }

    [LoggerMessage(
        EventId = 6,
        Level = LogLevel.Warning,
        Message = "failover.secret is not set: any process that can reach {Host} can vote on this node and keep a dead primary's lease alive"
    )]
    private partial void LogNoSecret(string host);

    [LoggerMessage(EventId = 5, Level = LogLevel.Warning, Message = "{Complaint}")]
    private partial void LogSecret(string complaint);
}
