using System.Text.Json;
using Failover.Client;
using Failover.Node;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Failover.MultiNode;

/// <summary>The in-memory map and the fake locks.</summary>
public sealed class TestDoubleSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task The_in_memory_map_gives_the_same_results_as_a_node()
    {
        await using var formation = await TestFormation.StartAsync(new TestFormationOptions { DataNodes = 1 });

        var results = await Exercise(formation["app1"].Map);

        Assert.Equal(results, await Exercise(new InMemoryReplicatedMap()));
        Assert.Contains("invalid-json", results);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(365)]
    public async Task A_key_expires_unless_it_is_replaced_and_a_counter_keeps_its_expiry(int days)
    {
        var map = new InMemoryReplicatedMap(_time);
        foreach (var key in new[] { "expires", "replaced", "counter" })
            await map.PutAsync(key, 1, TimeSpan.FromDays(days));
        await map.PutAsync("replaced", 2);
        await map.AddAsync("counter");

        _time.Advance(TimeSpan.FromDays(days) - TimeSpan.FromSeconds(1));
        Assert.Equal(3, map.Keys.Count);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(["replaced"], map.Keys);
    }

    [Fact]
    public async Task A_revoked_lock_is_lost_and_goes_to_a_waiter_with_a_higher_token()
    {
        var fake = new FakeLocks();
        var first = await fake.Locks.AcquireAsync("report");
        var waiting = fake.Locks.AcquireAsync("report");
        Assert.False(waiting.IsCompleted);

        await fake.RevokeAsync("report");

        Assert.True(first.Lost.IsCancellationRequested);
        await using (var second = await waiting.WaitAsync(Journal.Timeout))
        {
            await first.DisposeAsync();
            Assert.True(second.Token > first.Token);
            Assert.True(fake.IsHeld("report"));
        }

        Assert.False(fake.IsHeld("report"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => fake.RevokeAsync("report"));
    }

    [Fact]
    public async Task The_registration_overrides_a_client_and_an_outage_affects_all_its_services()
    {
        await using var services = new ServiceCollection()
            .AddFailoverClient($"http://127.0.0.1:{FreePort.Take()}")
            .AddInMemoryFailover()
            .BuildServiceProvider();

        services.GetRequiredService<InMemoryReplicatedMap>().FailWith = "full";

        Task[] requests =
        [
            services.GetRequiredService<IReplicatedMap>().PutAsync("key", 1),
            services.GetRequiredService<MapLocks>().AcquireAsync("report"),
            services.GetRequiredService<IDistributedCache>().SetStringAsync("key", "value"),
        ];
        foreach (var request in requests)
            Assert.Equal("full", (await Assert.ThrowsAsync<MapException>(() => request)).Reason);
    }

    private static async Task<List<string>> Exercise(IReplicatedMap map)
    {
        using var timeout = new CancellationTokenSource(Journal.Timeout);
        await using var watch = map.WatchAsync<JsonElement>("key", timeout.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        var version = await map.PutAsync("key", (Day: DayOfWeek.Monday, Text: "ä"));
        List<string> results = [];
        Func<Task<object?>>[] steps =
        [
            async () => await map.TryPutAsync("key", 1, version: 0),
            async () => await map.TryPutAsync("key", 2, version) > version,
            async () => await map.TryPutAsync("key", 3, version),
            async () => await map.AddAsync("key", -7),
            async () => await map.AddAsync("key", long.MinValue),
            async () => await map.GetAsync<string[]>("key"),
            async () => await map.DeleteAsync("key"),
            async () => await map.DeleteAsync("key"),
            async () => await map.AddAsync("new"),
            async () => await map.PutAsync("", 1),
            async () => await map.GetAsync<int>(new string('ä', 513)),
            async () => await map.PutAsync("large", new string('x', 1 << 20)),
            () => Update(new() { ["a"] = 1, [""] = 2 }),
            async () => await map.GetAsync<int>("a"),
            () => Update(new() { ["a"] = 1.5, ["b"] = null }),
            async () => await map.AddAsync("a"),
            async () => await map.GetAsync<string>("b") is { Value: null },
            () => Update(new() { ["text"] = "5" }),
            async () => await map.AddAsync("text"),
            () => Update(Enumerable.Range(0, 1001).ToDictionary(i => $"{i}", i => (object?)i)),
            async () => await map.PutAsync("late", 1, TimeSpan.FromSeconds(-1)),
            async () => await map.PutAsync("forever", 1, Timeout.InfiniteTimeSpan) > 0,
        ];
        foreach (var step in steps)
        {
            try
            {
                results.Add($"{await step()}");
            }
            catch (Exception failed) when (failed is MapException or JsonException)
            {
                results.Add((failed as MapException)?.Reason ?? failed.Message);
            }
        }

        while (await watch.MoveNextAsync() && watch.Current is { } change)
            results.Add(change.Value.GetRawText());
        return results;

        async Task<object?> Update(Dictionary<string, object?> entries)
        {
            await map.UpdateAsync(entries);
            return "updated";
        }
    }
}
