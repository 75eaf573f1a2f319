using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Node.Application;
using Failover.Node.Services;

namespace Failover.Node.Hosting;

/// <summary>Starts and stops what follows a partition's primary: primary services, the operator's application and its health check.</summary>
/// <param name="httpCertificate">Null if HTTP does not use TLS.</param>
/// <param name="wasPaused">Whether the formation's state on this node's disk is paused.</param>
internal sealed partial class ApplicationLifecycle(
    NodeRuntime runtime,
    IActorRef voter,
    PrimaryServices services,
    CertificateFile? httpCertificate,
    bool wasPaused
)
{
    /// <summary>Restarts the services after a lapse of the lease that <see cref="ServiceTerms"/> has stopped waiting for.</summary>
    private static readonly TimeSpan RepeatServices = TimeSpan.FromSeconds(1);

    /// <summary>How long a node that shuts down waits to send on the messages that no other node has asked for.</summary>
    private static readonly TimeSpan ForwardTimeout = TimeSpan.FromSeconds(1);

    private readonly NodeSettings _settings = runtime.Settings;

    /// <summary>The lease of a site can lapse although its voters are reachable.</summary>
    private readonly VoterProbe _probe = new(
        runtime.Settings.Node,
        () => runtime.Settings.Site is null ? runtime.StateCache.State?.VoterConfiguration : null,
        runtime.Directory.Find,
        runtime.Clock
    );
    private readonly ILogger _log = runtime.Log;
    private readonly ConcurrentQueue<(PartitionId Partition, IActorRef Actor)> _applications = [];
    private readonly TaskCompletionSource<INodeService> _store = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private volatile bool _isStopping;

    /// <summary>How long a successor must wait for this node, whatever its own settings are.</summary>
    public static NodeLimits LimitsOf(NodeSettings settings, PrimaryServices services) =>
        settings.HasData && (settings.Handler is not null || !services.IsEmpty)
            ? new NodeLimits(
                default,
                ServiceTimes.Lapse(settings) * LeaseOptions.Margin,
                Longer(settings.Handler?.Wait, ServiceTimes.End(settings))
            )
            : default;

    /// <summary>Starts following a partition's primary, whether or not this node has a replica of it.</summary>
    public void Follow(PartitionId partition) => _applications.Enqueue((partition, StartApplication(partition)));

    /// <summary>Gives the handlers access to the store, whose service is created after the actors.</summary>
    public void Connect(INodeService store) => _store.SetResult(store);

    /// <summary>Demotes all services and the operator's application during a shutdown, after the node has given up its roles.</summary>
    public async Task DemoteAll()
    {
        _isStopping = true;
        await Task.WhenAll(_applications.Select(application => Demote(application.Partition, application.Actor)));
        await runtime
            .Proxies.WhenForwarded()
            .WaitAsync(ServiceTimes.End(_settings) + ForwardTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>How much longer a switchover may take on this node, because its actors drain first.</summary>
    public TimeSpan DrainLimit => runtime.Proxies.IsEmpty ? TimeSpan.Zero : ServiceTimes.Drain(_settings).Limit;

    /// <summary>Starts the proxy of a primary actor. It also hosts the actor while this node is the primary.</summary>
    public void StartProxy(PrimaryActorType actor, ActorRegistry application)
    {
        TermActors.For(runtime.System);
        var setup = new PrimaryActorSetup(
            actor.Name,
            _settings.Node,
            runtime.Directory,
            voter,
            ServiceTimes.Drain(_settings),
            ServiceTimes.End(_settings)
        )
        {
            EntityId = actor.EntityId,
        };
        var proxy = runtime.StartCritical(
            Props.Create(() => new PrimaryActorProxy(setup)),
            ActorNames.Proxy(actor.Name)
        );
        runtime.Proxies.Add(proxy);
        var registry = ActorRegistry.For(runtime.System);
        if (
            !registry.TryRegister(actor.Key, proxy)
            || (
                application != registry
                && !application.TryRegister(actor.Key, runtime.System.ActorOf(ActorProps.Of<SenderBridge>(proxy)))
            )
        )
            throw new ArgumentException($"two actors have the key {actor.Key}: {actor.Name} needs a different key");
    }

    public void StartHealthChecks(HealthSettings settings)
    {
        var command = new ExternalCommand(
            "failover.health.command",
            _settings.Node,
            settings.Command,
            settings.Timeout
        );
        Func<Task<string?>> check = async () => (await command.Run(CancellationToken.None)).Failure;
        var hasHandler = _settings.HasData && _settings.Handler is not null;
        runtime.StartCritical(
            Props.Create(() =>
                new HealthActor(settings, check, hasHandler, runtime.NodeStatus, voter, runtime.Metrics)
            ),
            "health"
        );
    }

    private async Task Demote(PartitionId partition, IActorRef application)
    {
        // Only the actors of a partition that has no standby still have work.
        await Task.WhenAny(runtime.Proxies.Drain(partition, hasSuccessor: false), runtime.System.WhenTerminated);
        var timeout = Longer(_settings.Handler?.Timeout, ServiceTimes.End(_settings));
        try
        {
            await application
                .Ask<ApplicationActor.IsDown>(ApplicationActor.TakeDown.Instance, timeout)
                .ConfigureAwait(false);
        }
        catch (Exception error) when (error is AskTimeoutException or TaskCanceledException)
        {
            LogNotDown(timeout.TotalSeconds);
        }
    }

    private static TimeSpan Longer(TimeSpan? one, TimeSpan other) => one > other ? one.Value : other;

    /// <summary>Only this node votes, and it has admitted no other node that it could promote.</summary>
    private bool IsAlone() =>
        _settings.Site is null
        && runtime.Directory.Nodes.Count == 1
        && runtime.StateCache.State?.Voters is [var voter]
        && voter == _settings.Node;

    private HandlerCaFile? CaFile() =>
        httpCertificate is null
            ? null
            : new(
                httpCertificate,
                _settings.DataDirectory,
                Environment.GetEnvironmentVariable(CertificateCheck.VariableName),
                _log
            );

    /// <summary>A partition's services (and partition 0's handler) form one application, which is primary when all of them are.</summary>
    private IActorRef StartApplication(PartitionId partition)
    {
        var settings = partition.Value == 0 ? _settings.Handler : null;
        if (settings is null && services.IsEmpty)
            return runtime.StartCritical(
                // The overload that takes an expression would compile it for each partition.
                ActorProps.Of<NoApplicationActor>(_settings.Node, partition, runtime.Directory),
                ActorNames.Following(partition)
            );

        var handler = settings is null
            ? null
            : new ApplicationHandler(_settings.Node, settings, _settings.Http.HandlerToken, runtime.Directory)
            {
                CaFile = CaFile(),
            };
        var runs = handler is null ? null : new HandlerRuns(runtime, voter, handler, _store.Task, wasPaused);
        var terms = new ServiceTerms(
            new ServiceSetup(
                runtime.NodeStatus.LeaseOf(partition),
                ServiceTimes.Lapse(_settings),
                runtime.Clock,
                term => services.Run(term, partition, LocalServices()),
                _settings.ServiceStopTimeout,
                Terminate
            )
            {
                MaxPause = _settings.Lease.Duration,
                IsAlone = IsAlone,
                ProbeVoters = _probe.Start,
                LeaseExcludesSuccessor = () => _settings.Site is null && !runtime.NodeStatus.IsStopping,
            }
        );
        var setup = new ApplicationSetup(
            _settings.Node,
            new RoleReconcilerOptions(
                Longer(settings?.Wait, ServiceTimes.End(_settings)),
                Settle: ServiceTimes.Lapse(_settings) * LeaseOptions.Margin,
                settings?.Repeat ?? RepeatServices
            ),
            new ApplicationHealth(settings?.Failures ?? 1, settings?.Recoveries ?? 1, "the application's handler"),
            _settings.Lease.Duration,
            Run,
            runtime.Clock,
            runtime.NodeStatus,
            runtime.StateCache,
            runtime.PeerStatuses,
            runtime.Directory,
            voter,
            runtime.Metrics
        )
        {
            Partition = partition,
            IsAlone = IsAlone,
            RequestCopy = () => runs?.RequestCopy(),
        };
        return runtime.StartCritical(Props.Create(() => new ApplicationActor(setup)), ActorNames.Following(partition));

        // Use the formation's partition count. The setting may have changed since the bootstrap, and may differ between nodes.
        ImmutableArray<PrimaryServiceType> LocalServices() =>
            services.In(partition, runtime.StateCache.State?.Views.Count ?? _settings.Partitions);

        void Terminate() =>
            services.GiveUp(
                $"{services.Running(partition)} is still running {_settings.ServiceStopTimeout.TotalSeconds:0.###} s after its term was lost, and the next primary waits no longer: terminating the process"
            );

        async Task<string?> Run(DesiredRole desired, CancellationToken abort)
        {
            // The services may depend on the handler's application: they start after its promotion, and stop before its demotion.
            if (desired.Role == ApplicationRole.Standby)
                await terms.End();
            var failure = runs is null ? null : await runs.Run(desired, _isStopping, abort);
            if (desired.Role == ApplicationRole.Primary && failure is null && !LocalServices().IsEmpty)
                await terms.Begin(desired.Epoch);
            return failure;
        }
    }

    [LoggerMessage(
        EventId = 3,
        Level = LogLevel.Warning,
        Message = "the application did not become a standby within {Seconds} s; stopping the node anyway"
    )]
    private partial void LogNotDown(double seconds);
}
