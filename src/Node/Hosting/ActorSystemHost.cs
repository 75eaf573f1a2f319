using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.DependencyInjection;
using Akka.Hosting;
using Failover.Node.Membership;
using Failover.Node.Services;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Failover.Node.Hosting;

/// <summary>Runs the node's actor system with Akka.Hosting in a container of its own, because a container holds only one.</summary>
internal sealed class ActorSystemHost : IDisposable
{
    private readonly Microsoft.Extensions.DependencyInjection.ServiceProvider _container;

    // The configuration names these types, so a native build must keep them.
    [DynamicDependency(PublicConstructors, typeof(ActorLog))]
    [DynamicDependency(PublicConstructors, typeof(TimerThread))]
    [DynamicDependency(PublicConstructors, typeof(LoopTransport))]
    [DynamicDependency(PublicConstructors, typeof(LoopDispatcherConfigurator))]
    [DynamicDependency(PublicConstructors, typeof(Akka.Streams.Serialization.StreamRefSerializer))]
    public ActorSystemHost(
        NodeSettings settings,
        ApplicationServices application,
        RemotingGuard guard,
        IHostApplicationLifetime lifetime,
        ILoggerFactory loggers
    ) =>
        _container = new ServiceCollection()
            .AddSingleton(lifetime)
            .AddSingleton(loggers)
            .AddLogging()
            .AddAkka(ActorNames.System, akka => akka.AddHocon(settings.Config, HoconAddMode.Prepend)
                    .AddHocon(ShutdownLimits.Hocon(settings, application), HoconAddMode.Prepend)
                    // The directory joins the cluster, once it knows which seeds are of this formation.
                    .AddHocon("akka.cluster.seed-nodes = []", HoconAddMode.Prepend)
                    // Other nodes may send to the pub/sub mediator before it has started here.
                    .AddHocon(DistributedPubSub.DefaultConfig(), HoconAddMode.Append)
                    .InheritFrom(application)
                    .WithSetupsOf(application)
                    .WithPrimaryActorsOf(application)
                    .ConfigureLoggers(log => log.AddLoggerFactory().ClearLoggers().AddLogger<ActorLog>())
                    .AddSetup(guard.Authentication)
                    // Actors resolve dependencies from the application's container. AddSetup would ignore this setup.
                    .Setups.Add(DependencyResolverSetup.Create(new UnfencedServices(application.Provider))))
            .BuildServiceProvider();

    /// <summary>The first access starts it.</summary>
    public ActorSystem System => _container.GetRequiredService<ActorSystem>();

    /// <summary>Stops the host when the system ends, and leaves the cluster when the host stops.</summary>
    public IHostedService Service => new Deferred(_container);

    public void Dispose() => _container.Dispose();

    private sealed class Deferred(IServiceProvider container) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            Task.WhenAll(
                container
                    .GetServices<IHostedService>()
                    .OfType<AkkaHostedService>()
                    .Select(akka => akka.StartAsync(cancellationToken))
            );

        public Task StopAsync(CancellationToken cancellationToken) =>
            Task.WhenAll(
                container
                    .GetServices<IHostedService>()
                    .OfType<AkkaHostedService>()
                    .Select(akka => akka.StopAsync(cancellationToken))
            );
    }
}
