using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Failover.Client;
using Failover.Node.Hosting;
using Failover.Node.Services;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Failover.Node;

/// <summary>Makes an application with any host, such as a Worker Service, a node of a formation.</summary>
public static class HostBuilderExtensions
{
    /// <summary>Adds the node. In a host without a web server, the node brings one for its HTTP API and dashboard.</summary>
    /// <inheritdoc cref="FailoverExtensions.AddFailover(WebApplicationBuilder, string, IEnumerable{string})"/>
    public static IHostApplicationBuilder AddFailover(
        this IHostApplicationBuilder builder,
        string? file = null,
        params IEnumerable<string> settings
    )
    {
        if (builder is WebApplicationBuilder web)
            return FailoverExtensions.AddFailover(web, file, settings);
        NestedNode.AddTo(builder.Services, new EmbeddedSettings(builder, file, [.. settings]));
        builder.Services.AddApplicationServices();
        return builder;
    }

    /// <inheritdoc cref="FailoverExtensions.AddPrimaryService{T}(WebApplicationBuilder)"/>
    public static IHostApplicationBuilder AddPrimaryService<T>(this IHostApplicationBuilder builder)
        where T : class, IPrimaryService
    {
        return builder.Add<T>(new PrimaryServiceType(typeof(T)));
    }

    /// <inheritdoc cref="FailoverExtensions.AddPrimaryService{T}(WebApplicationBuilder, string)"/>
    public static IHostApplicationBuilder AddPrimaryService<T>(this IHostApplicationBuilder builder, string lease)
        where T : class, IPrimaryService
    {
        ArgumentException.ThrowIfNullOrEmpty(lease);
        return builder.Add<T>(new PrimaryServiceType(typeof(T), lease));
    }

    /// <inheritdoc cref="FailoverExtensions.AddPrimaryActor{TKey}"/>
    public static IHostApplicationBuilder AddPrimaryActor<TKey>(
        this IHostApplicationBuilder builder,
        string name,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, PrimaryTerm, Props> props
    )
    {
        builder.Services.AddSingleton(new PrimaryActorType(name, typeof(TKey), props));
        return builder.AddPrimaryService<PrimaryActor>(name);
    }

    /// <inheritdoc cref="FailoverExtensions.AddEntities{TKey}"/>
    public static IHostApplicationBuilder AddEntities<TKey>(
        this IHostApplicationBuilder builder,
        string name,
        Func<ActorSystem, IActorRegistry, IDependencyResolver, PrimaryTerm, Func<string, Props>> props,
        Func<object, string?> entityId,
        TimeSpan? passivateAfter = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(entityId);
        var idle = passivateAfter ?? EntityShard.DefaultPassivateAfter;
        if (idle != Timeout.InfiniteTimeSpan)
            ArgumentOutOfRangeException.ThrowIfLessThan(idle, TimeSpan.FromMilliseconds(1), nameof(passivateAfter));
        builder.Services.AddSingleton(
            new PrimaryActorType(name, typeof(TKey), (system, registry, resolver, term) =>
                ActorProps.Of<EntityShard>(props(system, registry, resolver, term), idle)
            )
            {
                EntityId = entityId,
            }
        );
        return builder.Add<PrimaryActor>(
            new PrimaryServiceType(typeof(PrimaryActor), name) { InEveryPartition = true }
        );
    }

    /// <summary>Makes the embedded node's <see cref="MapCache"/> the <see cref="IDistributedCache"/>, unless there is one already.</summary>
    public static IServiceCollection AddFailoverCache(this IServiceCollection services)
    {
        services.TryAddSingleton<IDistributedCache>(provider => provider.GetRequiredService<MapCache>());
        return services;
    }

    private static IHostApplicationBuilder Add<T>(this IHostApplicationBuilder builder, PrimaryServiceType service)
        where T : class
    {
        if (!builder.Services.Any(registered => registered.ServiceType == typeof(T)))
        {
            builder.Services.AddScoped(provider =>
                ActivatorUtilities.CreateInstance<T>(new UnfencedServices(provider))
            );
            // The container checks the dependencies of a type at start-up, but not those of a factory.
            builder.Services.AddKeyedScoped<T>(typeof(UnfencedServices));
        }

        builder.Services.AddSingleton(service);
        return builder;
    }
}
