using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Failover.Core.Memory;
using Failover.Node.Feed;
using Failover.Node.Http;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Node.Redis;
using Failover.Node.Services;
using Failover.Redis.Execution;
using Microsoft.AspNetCore.Hosting.Server;

namespace Failover.Node.Hosting;

/// <summary>
/// Runs the node in its host. The order matters: lock the data directory, start the actor system, start the actors, and only then
/// announce this node to its peers, when <see cref="NodeStartup"/> decides.
/// </summary>
internal sealed partial class NodeHost(
    NodeSettings settings,
    HttpAddress http,
    FailoverMetrics metrics,
    NodeMemory memory,
    RemotingGuard remoting,
    IServer server,
    IHostApplicationLifetime lifetime,
    IServiceProvider services,
    ApplicationServices application,
    PrimaryServices primaryServices,
    ILoggerFactory loggers
) : IHostedLifecycleService, IDisposable
{
    /// <summary>Limits the switchovers of a removed node. Peers may already ignore it, and fail over as soon as it is gone.</summary>
    private static readonly TimeSpan RemovedTimeout = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = loggers.CreateLogger<NodeHost>();
    private NodeDirectory? _disk;
    private ActorSystem? _system;
    private NodeActors? _actors;
    private ITimer? _trims;
    private bool _isNeeded;
    private NodeService? _service;
    private AdminService? _admin;
    private NodeStartup? _startup;
    private Task<Done>? _stopping;
    private object? _stoppingGate;

    public RedisConnections Redis
    {
        get => field ?? throw new InvalidOperationException("The node has not started yet.");
        private set;
    }

    public IsolationDetector Isolation { get; } = new();

    public INodeService Service => _service ?? throw new InvalidOperationException("The node has not started yet.");

    public NodeActors Actors => _actors ?? throw new InvalidOperationException("The node has not started yet.");

    /// <inheritdoc cref="NodeStartup.Waiting"/>
    public Action? WaitingForFormation { get; set; }

    /// <summary>Why the node has stopped, or is stopping.</summary>
    public ExitReason ExitReason =>
        CoordinatedShutdown.Get(_system!).ShutdownReason switch
        {
            CoordinatedShutdown.ClrExitReason => ExitReason.Stopped,
            CoordinatedShutdown.ClusterLeavingReason => _isNeeded ? ExitReason.Removed : ExitReason.Left,
            CoordinatedShutdown.ClusterDowningReason => ExitReason.Removed,
            _ => ExitReason.Broken,
        };

    /// <summary>The application's services may need the map or a primary actor's proxy, and may have been added before the node.</summary>
    public Task StartingAsync(CancellationToken cancellationToken) => Start(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <exception cref="DataDirectoryException">The data directory cannot be used.</exception>
    /// <exception cref="StorageException">Its files cannot be read.</exception>
    /// <exception cref="SettingsException">The remoting or heartbeat port cannot be bound.</exception>
    /// <exception cref="InsufficientMemoryException">The data does not fit into memory.</exception>
    private async Task Start(CancellationToken cancellationToken)
    {
        _disk = NodeDirectory.Open(settings.DataDirectory, settings.Node, TimeProvider.System);
        ShutdownWatchdog.Extension = ShutdownLimits.Extension(settings, application);
        if (settings.Upgrade is not ("automatic" or "manual"))
            LogUnknownUpgrade(settings.Upgrade);
        if (settings.HasData)
        {
            _trims = TimeProvider.System.CreateTimer(
                _ => memory.Pages?.Trim(),
                null,
                ProcessSlabs.TrimInterval,
                ProcessSlabs.TrimInterval
            );
        }

        if (RuntimeFeature.IsDynamicCodeSupported && settings.HasData && settings.Redis.Port > 0)
            _ = Task.Run(
                new RedisExecutor(RedisConnections.LimitsOf(settings, memory)) { IsDetached = true }.WarmUp,
                cancellationToken
            );
        remoting.Restore(_disk);
        _system = StartSystem();
        remoting.Follow(_system);
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            WarmUp.Run(_system);
            WarmUp.PrepareHosts(_system);
        }

        var loading = new LoadProgress(settings.Memory);
        await using (new LoadingListener(settings, http, loading, TimeProvider.System, _log))
            _actors = new NodeActors(
                settings,
                _disk,
                _system,
                metrics,
                primaryServices,
                loggers,
                http.Certificate,
                memory,
                loading
            );
        foreach (var actor in application.Provider.GetServices<PrimaryActorType>())
            _actors.Application.StartProxy(
                actor,
                application.Provider.GetRequiredService<Akka.Hosting.ActorRegistry>()
            );
        var applicationLifetime = application.Provider.GetRequiredService<IHostApplicationLifetime>();
        _startup = new(_actors, http, applicationLifetime, _log) { Waiting = WaitingForFormation };
        // A Worker Service starts after the node's own host, and its hosted services may wait for a primary actor.
        if (applicationLifetime == lifetime)
            primaryServices.ApplicationStarted = _startup.ApplicationStarted;
        var router = new RouterClient(_actors.Context, _startup.BeforeRequest);
        _admin = new AdminService(_actors.Context, router, hasSite: _actors.Sites is not null);
        _service = new NodeService(_actors.Context, router, _actors.Observer)
        {
            Admin = _admin,
            Sites = _actors.Sites,
            Isolation = Isolation,
        };
        _actors.Application.Connect(_service);
        Redis = new RedisConnections(
            _service,
            settings,
            _actors.RedisLimits,
            services.GetRequiredService<AccessTokens>(),
            NodeVersion.Text,
            _actors.PubSub,
            LoopDispatcher.LoopOf(_system, LoopDispatcher.Data)
        );
        var sources = _service.Sources;
        _system.ActorOf(
            ActorProps.Of<WatchServer>(new Func<WatchRequest, LocalWatch>(sources.Local)),
            WatchServer.Name
        );
        if (settings.Redis.Port > 0)
            _system.ActorOf(PeerMessages.Connect(_actors.Context, _actors.PubSub), PeerMessages.Name);
        _system.ActorOf(ActorProps.Of<QuarantineWatch>(), "quarantine-watch");
        var cluster = Akka.Cluster.Cluster.Get(_system);
        (_system.Scheduler as TimerThread)?.IsClusterSettled = new SettledCluster(
            () => cluster.State,
            _actors.Context.PeerStatuses
        ).IsSettled;
        var gossip = settings.Config.GetTimeSpan("akka.cluster.gossip-interval");
        Func<bool> allLive = () => _service.Current.Nodes.All(node => node.Reachability == "reachable");
        _system.ActorOf(Props.Create(() => new JoinWatch(gossip, allLive)), "join-watch");
        _system.ActorOf(
            Gateway.GatewayActor.Props(_service, settings.Http.Checked, services.GetRequiredService<AccessTokens>()),
            ActorNames.Gateway
        );
        // Whatever stops the node, it gives up its primary roles first, then its clients, then its membership.
        CoordinatedShutdown
            .Get(_system)
            .AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "stop-serving", StopServing);
    }

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        LogListens(http.Url);

        await _startup!.OnListening(cancellationToken);
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => StopServing();

    /// <summary>Akka.Hosting leaves the cluster and terminates the actor system.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (ExitReason == ExitReason.Left)
            LogLeft(settings.Node);
        else if (_isNeeded)
            LogNeeded(settings.Node);
        else if (ExitReason == ExitReason.Removed)
            LogRemoved(settings.Node);
        return Task.CompletedTask;
    }

    /// <summary>Releases the ports and the data directory. The actor system has terminated by now.</summary>
    public void Dispose()
    {
        _trims?.Dispose();
        _actors?.Dispose();
        _disk?.Dispose();
    }

    private Task<Done> StopServing() => LazyInitializer.EnsureInitialized(ref _stopping, ref _stoppingGate, Stop);

    private async Task<Done> Stop()
    {
        ShutdownWatchdog.EndWithin(ShutdownWatchdog.Orderly);
        if (IsStopRequested)
            _actors!.Announcer.AnnounceStop();
        // A switchover needs a running actor system.
        if (!_system!.WhenTerminated.IsCompleted)
            await GiveUpRoles();
        _isNeeded = ExitReason == ExitReason.Left && LeaveGuard.IsNeeded(settings.Node, Service.Current);
        // Ends the event streams, and stops the application if the cluster initiated the shutdown.
        lifetime.StopApplication();
        using var timeout = new CancellationTokenSource(ShutdownLimits.Requests);
        await server.StopAsync(timeout.Token);
        ShutdownWatchdog.EndWithin(ShutdownWatchdog.Rest);
        return Done.Instance;
    }

    /// <summary>Whether the shutdown was requested. A stop by the host sets no reason.</summary>
    private bool IsStopRequested =>
        CoordinatedShutdown.Get(_system!).ShutdownReason
            is null
                or CoordinatedShutdown.ClrExitReason
                or CoordinatedShutdown.ClusterLeavingReason
        && !_system!.WhenTerminated.IsCompleted;

    private async Task GiveUpRoles()
    {
        var isRemoved = ExitReason == ExitReason.Removed;
        var timeout = isRemoved
            ? RemovedTimeout
            : settings.Replication.SwitchoverTimeout + _actors!.Application.DrainLimit;
        var deadline = Task.Delay(isRemoved ? RemovedTimeout : Timeout.InfiniteTimeSpan);
        await await Task.WhenAny(_admin!.SwitchOverAll(timeout), _system!.WhenTerminated, deadline);
        if (!_system.WhenTerminated.IsCompleted)
            await _actors!.Application.DemoteAll();
    }

    private ActorSystem StartSystem()
    {
        try
        {
            return services.GetRequiredService<NodeSystem>().Actors;
        }
        catch (Exception failed) when (Cause<SettingsException>(failed) is { } invalid)
        {
            throw new SettingsException(invalid.Message);
        }
        catch (Exception failed) when (Cause<SocketException>(failed) is { } error)
        {
            var host = settings.Config.GetString("akka.remote.dot-netty.tcp.hostname");
            var port = settings.Config.GetInt("akka.remote.dot-netty.tcp.port");
            throw new SettingsException($"remoting port {port} on {host} cannot be used: {error.Message}");
        }
    }

    private static T? Cause<T>(Exception? failed)
        where T : Exception =>
        failed switch
        {
            null => null,
            T found => found,
            AggregateException many => many.InnerExceptions.Select(Cause<T>).FirstOrDefault(e => e is not null),
            _ => Cause<T>(failed.InnerException),
        };

    [LoggerMessage(1, LogLevel.Information, "HTTP listening on {Url}")]
    private partial void LogListens(Uri url);

    [LoggerMessage(2, LogLevel.Information, "{Node} has left the cluster as requested")]
    private partial void LogLeft(NodeId node);

    [LoggerMessage(
        3,
        LogLevel.Warning,
        "{Node} was removed from the cluster while still running: restarting to rejoin"
    )]
    private partial void LogRemoved(NodeId node);

    [LoggerMessage(4, LogLevel.Warning, "failover.upgrade is '{Value}', not automatic or manual; using automatic")]
    private partial void LogUnknownUpgrade(string value);

    [LoggerMessage(
        5,
        LogLevel.Warning,
        "{Node} was told to leave, but has the last in-sync replica: restarting to rejoin"
    )]
    private partial void LogNeeded(NodeId node);
}

/// <summary>Why a node has ended.</summary>
internal enum ExitReason
{
    /// <summary>A critical component has failed, or the node could not join.</summary>
    Broken,

    /// <summary>The process was asked to stop.</summary>
    Stopped,

    /// <summary>It was told to leave the cluster.</summary>
    Left,

    /// <summary>Its peers removed it although it was alive, or it left although it was needed. It can rejoin after a restart.</summary>
    Removed,
}
