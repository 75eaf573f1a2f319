using System.Collections.Concurrent;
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
using Microsoft.Extensions.Logging;

namespace Failover.Node.Hosting;

/// <summary>
/// A node's actors, created in dependency order: voter, replicas, Monitor, router. The directory announces the node, so it comes last, when
/// all others have subscribed.
/// </summary>
internal sealed partial class NodeActors : IDisposable
{
    /// <summary>How long one proposal to the register may take.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly PrimaryServices _services;
    private readonly NodeSettings _settings;
    private readonly NodeDirectory _disk;
    private readonly ReplicaDisk _replicaDisk;
    private readonly ActorSystem _system;
    private readonly FailoverMetrics _metrics;
    private readonly ILogger _log;
    private readonly MonotonicClock _clock = new(TimeProvider.System);
    private readonly SharedNodeStatus _board;
    private readonly PeerStatusTable _peerStatuses = new();
    private readonly LogPositions _positions;
    private readonly ChangeFeed _feed;
    private readonly FormationStateCache _stateCache = new();
    private readonly LocalRoutes _local;
    private readonly PeerDirectory _directory;
    private readonly HostedReplicas _replicas;
    private readonly ActorLoop _loop;
    private readonly IActorRef _voter;
    private readonly HeartbeatListener _probe;
    private readonly IActorRef _standIn;
    private readonly IActorRef _router;
    private readonly IActorRef _vital;
    private readonly IActorRef _partitionHost;
    private readonly ConcurrentQueue<IActorRef> _listeners = [];
    private readonly RemoteSiteStatus _siteStatus = new();
    private readonly TailFiles _tails;
    private readonly AcceptorStore _memory;
    private readonly SecretSource _secrets;
    private readonly CancellationTokenSource _stopCopying = new();
    private readonly OtherSite? _otherSite;
    private readonly ConcurrentQueue<IActorRef> _applications = [];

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
        _httpCertificate = httpCertificate;
        _services = services;
        _settings = settings;
        _disk = disk;
        _system = system;
        _metrics = metrics;
        Memory = memory ?? new NodeMemory(settings.Memory);
        RedisLimits = RedisConnections.LimitsOf(settings, Memory);
        _feed = new ChangeFeed(TimeProvider.System, settings.Memory[MemoryUse.Watches]);
        PubSub = new PubSub { IsCluster = settings.Redis.IsCluster };
        _log = loggers.CreateLogger<NodeActors>();
        _board = new SharedNodeStatus(NodeSettings.MaxPartitions)
        {
            Count = 0,
            WasStopped = disk.WasStopped,
            DataLimit = settings.Memory[MemoryUse.Data],
        };
        _positions = new LogPositions(_board, _peerStatuses);
        _directory = new PeerDirectory(system);
        var dataLoop = LoopDispatcher.LoopOf(system, LoopDispatcher.Data);
        _local = new LocalRoutes
        {
            Loop = dataLoop,
            Notices = new CommitNotices(dataLoop, _directory),
            MaxCollectedBytes = settings.Memory[MemoryUse.Snapshots] / 4,
        };
        loading ??= new(settings.Memory);
        _replicaDisk = new ReplicaDisk(settings, disk, metrics, _local, loading, _log);
        FinishRecovery();
        _memory = new AcceptorStore(disk);
        if (_memory.Votes.State is { } stored && stored.Formation == _memory.Formation)
            _stateCache.LearnPartitions(stored);
        _otherSite = settings.Site is null ? null : new OtherSite(settings.Site);
        _secrets = new SecretSource(new SettingsReader(settings.Config, "failover"), TimeProvider.System, LogSecret);
        _board.Signs = !_secrets.Current.IsEmpty;
        if (!_board.Signs && !IPAddress.IsLoopback(IPAddress.Parse(settings.AnnouncedProbeHost)))
            LogNoSecret(settings.AnnouncedProbeHost);
        _tails = new TailFiles(Path.Combine(settings.DataDirectory, "tails"));
        // With two sites, neither acknowledges anything until it holds the site lease.
        if (settings.Site is not null)
            _board.SiteHeldUntil = null;
        Observer = new NodeObserver(settings.Node, TimeProvider.System);

        _vital = system.ActorOf(Props.Create(() => new CriticalActorWatcher()), "vital");
        StartCritical(Props.Create(() => new ObserverActor(Observer, _stateCache, metrics)), "observer");
        _loop = LoopDispatcher.LoopOf(system);
        StartCritical(Props.Create(() => new RemovalWatch(settings.Node)), "removal-watch");
        _replicas = new HostedReplicas(
            settings,
            system,
            _replicaDisk,
            _board,
            _local,
            _stateCache,
            SetupOf,
            StartFollowers,
            _log
        );
        lock (_replicas.Changing)
        {
            _partitionHost = StartCritical(_replicas.Actor, "partition-host");
            _voter = StartVoter();
            _probe = ListenForProbes();
            _replicas.HostFirstReplicas(_voter, _memory);
        }

        ReplicaChannel.Of(system).Received = _replicas.Deliver;
        ReplicaChannel.Of(system).Asked = _replicas.Deliver;
        if (settings.Health is { } health)
            StartHealthChecks(health);
        _standIn = StartMonitoring();
        _router = StartCritical(
            Props
                .Create(() =>
                    new RouterActor(
                        settings.Node,
                        disk.Incarnation,
                        _directory,
                        _clock,
                        _positions.Of,
                        _peerStatuses.ClockOf,
                        _local
                    )
                )
                .WithDispatcher(LoopDispatcher.Data),
            ActorNames.Router
        );
        if (settings.Site is { } site)
            Sites = StartSite(site);
        else if (settings.HasData)
            StartCritical(Props.Create(() => new MissingSiteWatch(_board, _directory, _voter)), "missing-site-watch");
    }

    /// <summary>Null if there is no second site.</summary>
    public SiteService? Sites { get; }

    public NodeObserver Observer { get; }

    public PubSub PubSub { get; }
    public NodeMemory Memory { get; }
    public RedisLimits RedisLimits { get; }

    public TailFiles Tails => _tails;

    public SecretSource Secrets => _secrets;

    public NodeContext Parts =>
        new(
            _settings.Node,
            _system,
            _clock,
            _directory,
            _board,
            _peerStatuses,
            _positions,
            _feed,
            _stateCache,
            _voter,
            _router,
            _standIn,
            _replicas.Find,
            ReplicaTimeout: TimeSpan.FromSeconds(2)
        )
        {
            HasLease = _services.HasLease,
            Remembered = _memory.Votes.State?.Formation == _memory.Formation ? _memory.Votes.State : null,
            ConfiguredVoters = _settings.Voters,
            IsDurable = _settings.Replication.Durable,
            BeginRecovery = BeginRecovery,
            Local = _local,
            Memory = Memory,
            DataDirectory = _settings.DataDirectory,
        };

    private SiteService StartSite(SiteSettings site)
    {
        var parts = Parts;
        var setup = new SiteSetup(
            site,
            _otherSite!,
            _siteStatus,
            _board,
            _clock,
            _voter,
            () => SiteService.Report(site.Name, parts),
            _stateCache
        );
        var actor = StartCritical(Props.Create(() => new SiteActor(setup)), "site");
        return new SiteService(site, _siteStatus, _tails, parts, actor);
    }

    public void Dispose()
    {
        _stopCopying.Cancel();
        _otherSite?.Dispose();
        _probe.Dispose();
        _secrets.Dispose();
        _replicaDisk.Dispose();
    }

    /// <summary>Starts an actor whose termination stops the node. Replicas are not critical: the others continue without one.</summary>
    private IActorRef StartCritical(Props props, string name)
    {
        var actor = _system.ActorOf(props, name);
        _vital.Tell(new CriticalActorWatcher.Needed(actor));
        _listeners.Enqueue(actor);
        return actor;
    }

    private IActorRef StartVoter()
    {
        var setup = new VoterSetup(
            new VoterOptions
            {
                Self = _settings.Node,
                Incarnation = _disk.Incarnation,
                Voters = _settings.Voters,
                Lease = _settings.Lease,
                Application = ApplicationLimits,
                Settings = ComparedSettings.Of(_settings),
                Profile = _settings.Profile,
                Detection = _settings.Detection,
            },
            _memory,
            _board,
            _peerStatuses,
            new PeerLimitUpdater(_settings.Node, Memory),
            _directory,
            _clock,
            _loop,
            _replicas.Find,
            _metrics
        )
        {
            PartitionHost = _partitionHost,
        };
        return StartCritical(
            Props.Create(() => new HeartbeatActor(setup)).WithDispatcher(LoopDispatcher.Heartbeats),
            ActorNames.Voter
        );
    }

    private HeartbeatListener ListenForProbes()
    {
        if (!IPAddress.TryParse(_settings.ProbeHost, out var address))
            throw new SettingsException($"failover.probe.host must be an IP address, not \"{_settings.ProbeHost}\"");
        try
        {
            return new HeartbeatListener(address, _settings.ProbePort, _voter, _loop, MessageAuthenticator.Of(_system));
        }
        catch (SocketException failed)
        {
            throw new SettingsException(
                $"probe port {_settings.ProbePort} on {_settings.ProbeHost} cannot be used: {failed.Message}"
            );
        }
    }

    private DataSetup SetupOf(PartitionId partition, DataId data)
    {
        var replication = _settings.Replication;
        var options = new ReplicaOptions
        {
            Self = new ReplicaId(_settings.Node, data),
            Partition = partition,
            Run = _disk.Incarnation,
            Durable = replication.Durable,
            MinInSync = replication.MinInSync,
            ReplicaTimeout = replication.ReplicaTimeout,
            SwitchoverTimeout = replication.SwitchoverTimeout,
            Memory = Memory.OpenAccount(),
        };
        return new DataSetup(
            options,
            _directory,
            _clock,
            _board,
            _voter,
            _metrics,
            Timeout,
            replication.SnapshotAfter,
            _tails
        )
        {
            Local = _local,
            Limits = RedisLimits,
            PubSub = PubSub,
            SignOfLifeEvery = _settings.Detection.HungAfter * 0.4,
            Feed = _feed,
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
                RebuildAfter = _settings.RebuildAfter,
                ConcurrentMoves = _settings.ConcurrentMoves,
                BackOffMin = _settings.BackOffMin,
                HealthBackOff = _settings.HealthBackOff,
                BackOffMax = _settings.BackOffMax,
                UpgradesItself = _settings.IsUpgradeAutomatic,
            },
            _voter,
            _clock,
            (node, partition) => _directory.Actor(node, ActorNames.Data(partition)),
            Timeout
        );
        StartCritical(ClusterCollector.Props(_voter), "cluster-collector");
        StartCritical(TerminationCollector.Props(_settings.Node, _voter), "termination-collector");
        StartCritical(DeadMemberRemover.Props(_settings.Node, _voter, _clock), "dead-member-remover");
        if (_settings.MayMonitor)
        {
            var singleton = ClusterSingletonManager.Props(
                MonitorActor.Props(setup, PolicyRole.Monitor),
                PoisonPill.Instance,
                ClusterSingletonManagerSettings.Create(_system).WithRole(NodeInfo.MonitorRole)
            );
            _system.ActorOf(singleton, ActorNames.Monitor);
        }

        return StartCritical(
            MonitorActor.Props(setup, _settings.HasData ? PolicyRole.StandIn : PolicyRole.Operator),
            ActorNames.StandIn
        );
    }

    [LoggerMessage(
        EventId = 4,
        Level = LogLevel.Warning,
        Message = "other nodes know this node by the newer incarnation {Known}: restarting with a higher incarnation"
    )]
    private partial void LogOutgrown(Incarnation known);

    [LoggerMessage(
        EventId = 6,
        Level = LogLevel.Warning,
        Message = "failover.secret is not set: any process that can reach {Host} can vote on this node and keep a dead primary's lease alive"
    )]
    private partial void LogNoSecret(string host);

    [LoggerMessage(EventId = 5, Level = LogLevel.Warning, Message = "{Complaint}")]
    private partial void LogSecret(string complaint);
}
