using System.Collections.Concurrent;
using Akka.Cluster;
using Failover.Node;
using Failover.Node.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Failover.MultiNode;

/// <summary>The public API of <see cref="TestFormation"/>.</summary>
public sealed class TestFormationSpecs
{
    private readonly ConcurrentQueue<string> _events = new();

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task An_isolated_primary_loses_its_term_acknowledges_nothing_and_rejoins()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions { Settings = LongLease.Settings, Configure = AddWorker }
        );
        var first = await formation.WaitForPrimaryAsync();
        await formation.WaitUntilAsync("the service runs", () => !_events.IsEmpty);

        first.Isolate();
        var stranded = first.Map.TryPutAsync("owner", "former", version: 0);
        var second = await formation.WaitForPrimaryAsync();
        await formation.WaitUntilAsync("the service has moved", () => _events.Count == 3);

        Assert.Equal([$"{first} starts", $"{first} stops", $"{second} starts"], _events);
        Assert.False(stranded.IsCompletedSuccessfully);
        Assert.NotNull(await second.Map.TryPutAsync("owner", "successor", version: 0));
        first.Reconnect();
        await formation.WaitUntilInSyncAsync();
        Assert.Same(first, await formation.SwitchOverAsync(first));
        Assert.Equal("successor", (await first.Map.GetAsync<string>("owner"))?.Value);
    }

    [Fact]
    public async Task A_client_follows_a_kill_and_the_killed_node_restarts_at_its_address()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                Configure = builder => builder.Services.AddSingleton(_events).AddHostedService<Undisposable>(),
                ConfigureApplication = app => app.MapGet("/name", () => app.Configuration["failover:node"]),
            }
        );
        using var client = formation.CreateClient();
        var first = await formation.WaitForPrimaryAsync();
        await client.AddAsync("count");

        await first.KillAsync();

        Assert.Equal(["aborted"], _events);
        Assert.Throws<InvalidOperationException>(() => first.Map);
        Assert.Equal(2, await client.AddAsync("count"));
        var address = new Uri(first.Url, "name");
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => formation.SwitchOverAsync(first));
        Assert.Contains(first.Name, refused.Message, StringComparison.Ordinal);
        await first.StartAsync();
        using var http = new HttpClient();
        Assert.Equal(first.Name, await http.GetStringAsync(address));
    }

    [Fact]
    public async Task A_named_lease_is_switched_over_alone()
    {
        Assert.NotEqual(Formation.P0, Core.Store.HashSlot.OfLease("mail", 8));
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                Settings = ["failover.partitions = 8"],
                Configure = builder => builder.AddPrimaryService<Worker>("mail").Services.AddSingleton(_events),
            }
        );
        var (other, first) = (await formation.WaitForPrimaryAsync(), await formation.WaitForPrimaryAsync("mail"));

        var second = await formation.SwitchOverAsync(lease: "mail");

        Assert.NotSame(first, second);
        await formation.WaitUntilAsync("the service has moved", () => _events.LastOrDefault() == $"{second} starts");
        Assert.Same(other, await formation.WaitForPrimaryAsync());
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_node_that_is_removed_from_the_cluster_is_restarted()
    {
        await using var formation = await TestFormation.StartAsync(new TestFormationOptions());
        var (node, run) = (formation["app2"], formation["app2"].Run);
        var cluster = Cluster.Get(run.System);
        await formation.WaitUntilAsync("app2 is a member", () => cluster.SelfMember.Status == MemberStatus.Up);

        cluster.Down(cluster.SelfAddress);

        await formation.WaitUntilAsync("app2 has restarted", () => node.Reachable is { } now && now != run);
        await formation.WaitUntilInSyncAsync();
        Assert.Equal(1, await node.Map.AddAsync("count"));
    }

    [Fact]
    public async Task A_service_that_outlives_its_term_fails_the_test_instead_of_its_process()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Settings = ["failover.service.stop-timeout = 100 ms"],
                Configure = builder => builder.AddPrimaryService<Stubborn>().Services.AddSingleton(_events),
            }
        );
        await formation.WaitUntilAsync("the service runs", () => !_events.IsEmpty);

        await formation["app1"].StopAsync();

        var failed = await Assert.ThrowsAsync<InvalidOperationException>(() => formation.WaitForPrimaryAsync());
        Assert.StartsWith("app1: Stubborn is still running", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_timeout_shows_the_exception_of_a_service()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions { DataNodes = 1, Configure = builder => builder.AddPrimaryService<Worker>() }
        );
        await formation.WaitUntilAsync("it has failed", () => formation.Log.Contains("Worker failed"));
        formation.Options = formation.Options with { Timeout = TimeSpan.Zero };

        var late = await Assert.ThrowsAsync<TimeoutException>(() => formation.WaitUntilAsync("it runs", () => false));

        Assert.StartsWith("timed out waiting until it runs", late.Message, StringComparison.Ordinal);
        Assert.Contains("Unable to resolve service", late.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mistakes_in_the_options_fail_the_start()
    {
        await Assert.ThrowsAsync<SettingsException>(() =>
            TestFormation.StartAsync(new TestFormationOptions { Settings = ["failover.partitions = 0"] })
        );
        var twice = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            TestFormation.StartAsync(builder => builder.AddFailover())
        );
        Assert.Contains("must not call AddFailover", twice.Message, StringComparison.Ordinal);
    }

    private void AddWorker(WebApplicationBuilder builder) =>
        builder.AddPrimaryService<Worker>().Services.AddSingleton(_events);

    private sealed class Worker(ConcurrentQueue<string> events, IConfiguration configuration) : IPrimaryService
    {
        public async Task RunAsync(PrimaryTerm term)
        {
            var node = configuration["failover:node"];
            events.Enqueue($"{node} starts");
            await Task.Delay(Timeout.Infinite, term.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            events.Enqueue($"{node} stops");
        }
    }

    private sealed class Stubborn(ConcurrentQueue<string> events) : IPrimaryService
    {
        public Task RunAsync(PrimaryTerm term)
        {
            events.Enqueue("started");
            return new TaskCompletionSource().Task;
        }
    }

    private sealed class Undisposable(ConcurrentQueue<string> events) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            events.Enqueue(cancellationToken.IsCancellationRequested ? "aborted" : "stopped");
            return Task.CompletedTask;
        }
    }
}
