using Failover.Node;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.Client;

/// <summary>Registers the formation's map in an external application.</summary>
public static class FailoverClientExtensions
{
    /// <summary>Adds <see cref="IReplicatedMap"/>, <see cref="IDistributedCache"/> and <see cref="MapLocks"/>.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="nodes">See <see cref="FailoverClientOptions.Nodes"/>.</param>
    public static IServiceCollection AddFailoverClient(this IServiceCollection services, params string[] nodes) =>
        services.AddFailoverClient(new FailoverClientOptions { Nodes = nodes });

    /// <inheritdoc cref="AddFailoverClient(IServiceCollection, string[])"/>
    public static IServiceCollection AddFailoverClient(
        this IServiceCollection services,
        FailoverClientOptions options
    ) =>
        services
            .AddSingleton(all => new FailoverClient(options, all.GetService<TimeProvider>()))
            .AddSingleton<IReplicatedMap>(all => all.GetRequiredService<FailoverClient>())
            .AddSingleton(all => new MapLocks(all.GetRequiredService<FailoverClient>(), all.GetService<TimeProvider>()))
            .AddSingleton<IDistributedCache>(all => new MapCache(
                all.GetRequiredService<FailoverClient>(),
                options.CachePrefix,
                all.GetService<TimeProvider>()
            ));
}
