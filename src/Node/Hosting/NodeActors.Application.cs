using Akka.Actor;
using Akka.Hosting;
using Failover.Core.Application;
using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Node.Application;
using Failover.Node.Replication;
using Failover.Node.Services;
using Failover.Node.Sites;

namespace Failover.Node.Hosting;

/// <summary>The parts that follow a partition's primary: primary services, the operator's application and its health check.</summary>
internal sealed partial class NodeActors
{
    /// <summary>Restarts the services after a lapse of the lease that <see cref="ServiceTerms"/> has stopped waiting for.</summary>
    private static readonly TimeSpan RepeatServices = TimeSpan.FromSeconds(1);

    /// <summary>Null if HTTP does not use TLS.</summary>
    private readonly CertificateFile? _httpCertificate;

    /// <summary>Demotes all services and the operator's application during a shutdown, after the node has given up its roles.</summary>
    public Task TakeApplicationDown() => Task.WhenAll(_applications.Select(TakeDown));

    private async Task TakeDown(IActorRef application)
    {
        var timeout = Longer(_settings.Handler?.Timeout, ServicesEnd);
        try
        {
            await application
                .Ask<ApplicationActor.IsDown>(ApplicationActor.TakeDown.Instance, timeout)
                .ConfigureAwait(false);
        }
        catch (Exception late) when (late is AskTimeoutException or TaskCanceledException)
        {
            LogNotDown(timeout.TotalSeconds);
        }
    }

    /// <summary>A node also needs the proxy to run the actor itself.</summary>
    public void StartProxy(PrimaryActorType actor, ActorRegistry application)
    {
        HandlerTracking.For(_system);
        var setup = new PrimaryActorSetup(
            actor.Name,
            _settings.Node,
            _directory,
            _voter,
            _settings.ServiceStopTimeout / 2
        );
        var proxy = StartCritical(Props.Create(() => new PrimaryActorProxy(setup)), ActorNames.Proxy(actor.Name));
        var own = ActorRegistry.For(_system);
        if (
            !own.TryRegister(actor.Key, proxy)
            || (
                application != own
                && !application.TryRegister(actor.Key, _system.ActorOf(Props.Create<SenderBridge>(proxy)))
            )
        )
            throw new ArgumentException($"two actors have the key {actor.Key}: {actor.Name} needs a different key");
    }

    /// <summary>These run on every data node, whether or not it has a replica of the partition.</summary>
    private void StartFollowers(PartitionId partition)
    {
        Func<IActorRef?> replica = () => _replicas.Find(partition);
        _system.ActorOf(
            Props.Create(() => new ReplicaAddress(replica)).WithDispatcher(LoopDispatcher.Data),
            ActorNames.Data(partition)
        );
        _applications.Enqueue(StartApplication(_services, partition));
        if (_otherSite is null)
            return;
        var setup = new SiteCopierSetup(
            _otherSite,
            _siteStatus,
            _board,
            _clock,
            () => _stateCache.State,
            _replicas.Find,
            _settings.DataDirectory,
            _log
        );
        _ = new SiteCopier(setup, partition).Run(_stopCopying.Token);
    }

    private void StartHealthChecks(HealthSettings settings)
    {
        var program = new ExternalCommand(
            "failover.health.command",
            _settings.Node,
            settings.Command,
            settings.Timeout
        );
        Func<Task<string?>> check = () => program.Run(CancellationToken.None);
        var hasHandler = _settings.HasData && _settings.Handler is not null;
        StartCritical(
            Props.Create(() => new HealthActor(settings, check, hasHandler, _board, _voter, _metrics)),
            "health"
        );
    }

    private TimeSpan Lapse => ServiceTimes.Lapse(_settings);

    private TimeSpan ServicesEnd => ServiceTimes.End(_settings);

    /// <summary>How long a successor must wait for this node, whatever its own settings are.</summary>
    private NodeLimits ApplicationLimits =>
        _settings.HasData && (_settings.Handler is not null || !_services.IsEmpty)
            ? new NodeLimits(default, Lapse * LeaseOptions.Margin, Longer(_settings.Handler?.Wait, ServicesEnd))
            : default;

    private static TimeSpan Longer(TimeSpan? one, TimeSpan other) => one > other ? one.Value : other;

    private HandlerCaFile? CaFile() =>
        _httpCertificate is null
            ? null
            : new(
                _httpCertificate,
                _settings.DataDirectory,
                Environment.GetEnvironmentVariable(CertificateCheck.VariableName),
                _log
            );

    /// <summary>A partition's services (and partition 0's handler) form one application, which is primary when all of them are.</summary>
    private IActorRef StartApplication(PrimaryServices services, PartitionId partition)
    {
        var settings = partition.Value == 0 ? _settings.Handler : null;
        if (settings is null && services.IsEmpty)
            return StartCritical(
                // The overload that takes an expression would compile it for each partition.
                Props.Create<NoApplicationActor>(_settings.Node, partition, _directory),
                ActorNames.Following(partition)
            );

        var handler = settings is null
            ? null
            : new ApplicationHandler(_settings.Node, settings, _settings.Http.HandlerToken, _directory)
            {
                CaFile = CaFile(),
            };
        var terms = new ServiceTerms(
            new ServiceSetup(
                _board.LeaseOf(partition),
                Lapse,
                _clock,
                term => services.Run(term, partition, Here()),
                _settings.ServiceStopTimeout,
                GiveUp
            )
        );
        var setup = new ApplicationSetup(
            _settings.Node,
            new RoleReconcilerOptions(
                Longer(settings?.Wait, ServicesEnd),
                Settle: Lapse * LeaseOptions.Margin,
                settings?.Repeat ?? RepeatServices
            ),
            new ApplicationHealth(settings?.Failures ?? 1, settings?.Recoveries ?? 1, "the application's handler"),
            _settings.Lease.Duration,
            Run,
            _clock,
            _board,
            _stateCache,
            _peerStatuses,
            _directory,
            _voter,
            _metrics
        )
        {
            Partition = partition,
        };
        return StartCritical(Props.Create(() => new ApplicationActor(setup)), ActorNames.Following(partition));

        // Use the formation's partition count. The setting may have changed since the bootstrap, and may differ between nodes.
        ImmutableArray<PrimaryServiceType> Here() =>
            services.In(partition, _stateCache.State?.Views.Count ?? _settings.Partitions);

        void GiveUp() =>
            services.GiveUp(
                $"{services.Running(partition)} is still running {_settings.ServiceStopTimeout.TotalSeconds:0.###} s after its term was lost, and the next primary waits no longer: terminating the process"
            );

        async Task<string?> Run(DesiredRole desired, CancellationToken abort)
        {
            // The services may depend on the handler's application: they start after its promotion, and stop before its demotion.
            if (desired.Role == ApplicationRole.Standby)
                await terms.End();
            var failure = handler is null ? null : await handler.Run(desired, abort);
            if (desired.Role == ApplicationRole.Primary && failure is null && !Here().IsEmpty)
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
