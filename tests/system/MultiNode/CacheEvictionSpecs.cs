using Failover.Client;
using Failover.Node;
using Microsoft.Extensions.Caching.Distributed;

namespace Failover.MultiNode;

/// <summary>A cache in a store that has 33 MiB for data.</summary>
public sealed class CacheEvictionSpecs
{
    private const int Kilobyte = 1 << 10;

    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromHours(1) };

    [Fact]
    public Task A_cache_that_is_written_without_end_gives_way_to_other_data() =>
        Overfill(overHttp: false, partitions: 4);

    [Fact]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public Task So_does_the_cache_of_a_client() => Overfill(overHttp: true, partitions: 1);

    private static async Task Overfill(bool overHttp, int partitions)
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Settings = ["failover.limits.memory = 64 MiB", $"failover.partitions = {partitions}"],
            }
        );
        using var client = formation.CreateClient();
        var map = overHttp ? client : formation["app1"].Map;
        var (cache, page) = (new MapCache(map, "shop:"), new byte[48 * Kilobyte]);
        await map.PutAsync("shop:order", new { Value = "AQI=" });
        await cache.SetAsync("session", [1], Sliding);
        await cache.SetAsync("split", new byte[2048 * Kilobyte]);

        // 62 MiB in base64.
        for (var round = 0; round < 125; round++)
        {
            await Task.WhenAll(Enumerable.Range(8 * round, 8).Select(i => cache.SetAsync($"page{i}", page)));
            Assert.Equal([1], await cache.GetAsync("session"));
        }

        Assert.Null(await cache.GetAsync("page0"));
        Assert.Null(await cache.GetAsync("split"));
        Assert.Equal(page, await cache.GetAsync("page999"));
        Assert.NotNull(await map.GetAsync<object>("shop:order"));
        await (await new MapLocks(map).AcquireAsync("orders")).DisposeAsync();

        // Other data takes 30 MiB, although nothing writes to the cache any more.
        var order = new string('x', 64 * Kilobyte);
        for (var round = 0; round < 60; round++)
            await Task.WhenAll(Enumerable.Range(8 * round, 8).Select(i => map.PutAsync($"shop:order{i}", order)));

        await cache.SetAsync("session", new byte[6400 * Kilobyte], Sliding);
        Assert.Null(await cache.GetAsync("session"));
        Assert.Equal(481, await map.ListKeysAsync("shop:order").CountAsync());
    }
}
