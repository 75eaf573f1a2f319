using System.Text.Json;
using Akka.Actor;
using Failover.Client;
using Failover.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

/// <summary>The map and the locks of a node inside an application.</summary>
public sealed class EmbeddedMapSpecs : MultiNodeSpec
{
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_service_releases_its_lock_at_a_switchover_and_stops_in_time_when_it_cannot()
    {
        var events = CreateTestProbe();
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                Settings = LongLease.Settings,
                // A second registration must not start a second instance.
                Configure = builder =>
                    builder.AddPrimaryService<Holder>().AddPrimaryService<Holder>().Services.AddSingleton(events.Ref),
            }
        );
        await Expect("starts", "holds");
        await formation.WaitUntilInSyncAsync();

        var second = await formation.SwitchOverAsync();
        await Expect("stops", "starts", "holds");

        // Disposing the formation fails if the service outlives its term.
        second.Isolate();
        await Expect("stops", "starts");

        async Task Expect(params string[] messages)
        {
            foreach (var message in messages)
                await events.ExpectMsgAsync(message);
        }
    }

    [Fact]
    public async Task The_deepest_value_can_be_read_watched_and_restored()
    {
        await using var formation = await TestFormation.StartAsync(new TestFormationOptions { DataNodes = 1 });
        var (node, json) = (formation["app1"], new string('[', 64) + new string(']', 64));
        using var client = formation.CreateClient();
        using var http = new HttpClient { BaseAddress = node.Url };
        using var timeout = new CancellationTokenSource(Journal.Timeout);
        await node.Map.PutAsync("deep", JsonElement.Parse(json));

        using var backup = new StringContent(
            await http.GetStringAsync(new Uri(node.Url, "state/export")),
            null,
            "application/json"
        );
        await node.Map.DeleteAsync("deep");
        using var imported = await http.PostAsync(new Uri(node.Url, "state/import"), backup);

        Assert.True(imported.IsSuccessStatusCode, await imported.Content.ReadAsStringAsync());
        Assert.Equal(json, (await client.GetAsync<JsonElement>("deep"))?.Value.GetRawText());
        Assert.Equal("deep", (await client.WatchPrefixAsync<JsonElement>("", timeout.Token).FirstAsync()).Key);
    }

    [Fact]
    public async Task Watches_end_and_locks_can_be_disposed_after_their_client_or_node()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions { DataNodes = 1, Settings = ["failover.http.auth-token = 0123456789abcdef0123"] }
        );
        var client = formation.CreateClient();

        await Outlive(client, () => Task.Run(client.Dispose));
        await Outlive(formation["app1"].Map, formation["app1"].StopAsync);

        static async Task Outlive(IReplicatedMap map, Func<Task> end)
        {
            var held = await new MapLocks(map).AcquireAsync(map.GetType().Name);
            var watch = map.WatchAsync<int>("key").GetAsyncEnumerator();
            await watch.MoveNextAsync();
            var next = watch.MoveNextAsync().AsTask();

            await end();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.WaitAsync(Journal.Timeout));
            await held.DisposeAsync();
        }
    }

    private sealed class Holder(IActorRef events, MapLocks locks) : IPrimaryService
    {
        public async Task RunAsync(PrimaryTerm term)
        {
            events.Tell("starts");
            await using (await locks.AcquireAsync("job", TimeSpan.FromHours(1), term.Lost))
            {
                events.Tell("holds");
                await Task.Delay(Timeout.Infinite, term.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            events.Tell("stops");
        }
    }
}
