using Failover.Client;
using Failover.Node;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Failover.Testing;

/// <summary>Registers the test doubles.</summary>
public static class TestingExtensions
{
    /// <summary>
    /// Backs <see cref="IReplicatedMap"/>, <see cref="MapLocks"/>, <see cref="MapCache"/> and <see cref="IDistributedCache"/> with one
    /// <see cref="InMemoryReplicatedMap"/>, overriding earlier registrations. The map and the <see cref="FakeLocks"/> can be resolved too.
    /// </summary>
    public static IServiceCollection AddInMemoryFailover(this IServiceCollection services) =>
        services
            .AddSingleton(all => new InMemoryReplicatedMap(
                all.GetService<TimeProvider>(),
                all.GetService<IOptions<ReplicatedMapOptions>>()?.Value.JsonOptions
            ))
            .AddSingleton<IReplicatedMap>(all => all.GetRequiredService<InMemoryReplicatedMap>())
            .AddSingleton(all => new FakeLocks(
                all.GetRequiredService<InMemoryReplicatedMap>(),
                all.GetService<TimeProvider>()
            ))
            .AddSingleton(all => all.GetRequiredService<FakeLocks>().Locks)
            .AddSingleton(all => new MapCache(
                all.GetRequiredService<IReplicatedMap>(),
                time: all.GetService<TimeProvider>()
            ))
            .AddSingleton<IDistributedCache>(all => all.GetRequiredService<MapCache>());
}
