using Akka.Actor;
using Akka.Hosting;
using Failover.Client;
using Failover.Node.Dns;
using Failover.Node.Http;
using Failover.Node.Membership;
using Failover.Node.Metrics;
using Failover.Node.Redis;
using Failover.Node.Services;
using Failover.Transport.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging.Console;

namespace Failover.Node.Hosting;

internal static class NodeRegistration
{
    /// <summary>Adds the node to a host that has a web server.</summary>
    public static IServiceCollection AddNode(this IServiceCollection services, EmbeddedSettings settings)
    {
        services.TryAddSingleton(provider => new ApplicationServices(provider));
        services.AddSingleton(provider => settings.For(provider.GetRequiredService<ApplicationServices>()));
        if (settings.IsForDevelopment)
            services.AddHostedService<DeveloperNotice>();
        services.AddHttpInterface();
        services.AddSingleton<HttpAddress>().AddSingleton<FailoverMetrics>().AddSingleton<NodeHost>();
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<PrimaryServices>(
                provider.GetRequiredService<ApplicationServices>().Provider,
                provider.GetRequiredService<TimeProvider>()
            )
        );
        services.AddSingleton<IReplicatedMap, InProcessMap>();
        services.AddSingleton<RedisConnections>(provider => provider.GetRequiredService<NodeHost>().Redis);
        services.AddSingleton<IConnectionListenerFactory, BoundedTransport>();
        services.PostConfigure<SocketTransportOptions>(EnableKeepAlive);
        services.AddOptions<KestrelServerOptions>().Configure<HttpAddress>((server, address) => address.Listen(server));
        services
            .AddOptions<KestrelServerOptions>()
            .PostConfigure<HttpAddress>((server, address) => address.ListenOnApplicationPorts(server));
        services.AddSingleton(provider => provider.GetRequiredService<NodeHost>().Service);
        services.AddHostedService(provider => provider.GetRequiredService<NodeHost>());
        services
            .AddSingleton<DirectoryWatch>()
            .AddHostedService(provider => provider.GetRequiredService<DirectoryWatch>());
        services.AddHostedService<FormationWatch>();
        if (settings.HasDns)
            services
                .AddSingleton<DnsAnswers>()
                .AddSingleton<Func<DnsAnswers>>(provider => provider.GetRequiredService<DnsAnswers>)
                .AddHostedService<DnsListener>();
        services.AddSingleton<RemotingGuard>().AddSingleton<ActorSystemHost>();
        services.AddSingleton(provider => new NodeSystem(provider.GetRequiredService<ActorSystemHost>().System));
        return services.AddSingleton(provider => provider.GetRequiredService<ActorSystemHost>().Service);
    }

    /// <summary>Adds what the application can inject. Its own registrations win, whether they come before or after.</summary>
    public static void AddApplicationServices(this IServiceCollection services)
    {
        // A blocked console must not stall the node: messages that do not fit into the queue are dropped, and counted.
        services.Configure<ConsoleLoggerOptions>(log => log.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite);
        services.TryAddSingleton(provider => provider.GetRequiredService<NodeSystem>().Actors);
        services.TryAddSingleton(provider => ActorRegistry.For(provider.GetRequiredService<ActorSystem>()));
        services.TryAddSingleton<IActorRegistry>(provider => provider.GetRequiredService<ActorRegistry>());
        services.TryAddSingleton<IReadOnlyActorRegistry>(provider => provider.GetRequiredService<ActorRegistry>());
        services.TryAddSingleton(typeof(IRequiredActor<>), typeof(RequiredActor<>));
        services.TryAddSingleton(provider => new MapLocks(provider.GetRequiredService<IReplicatedMap>()));
        services.TryAddSingleton(provider => new MapCache(provider.GetRequiredService<IReplicatedMap>()));
    }

    private static void EnableKeepAlive(SocketTransportOptions options)
    {
        var create = options.CreateBoundListenSocket;
        options.CreateBoundListenSocket = endpoint =>
        {
            var listener = create(endpoint);
            if (endpoint is System.Net.IPEndPoint)
                ListeningSocket.EnableKeepAlive(listener);
            return listener;
        };
    }
}
