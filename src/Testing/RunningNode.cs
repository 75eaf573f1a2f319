using Akka.Actor;
using Akka.Hosting;
using Failover.Messages;
using Failover.Node;
using Failover.Node.Api;
using Failover.Node.Configuration;
using Failover.Node.Hosting;
using Failover.Node.Membership;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.Testing;

/// <summary>One run of a node and its application: the equivalent of a process.</summary>
internal sealed class RunningNode(WebApplication app)
{
    /// <summary>
    /// Long timeouts, so that a busy machine does not look like a failure. A killed node is still detected at once, because its port
    /// refuses connections.
    /// </summary>
    public static readonly string[] RelaxedTimeouts =
    [
        "failover.heartbeat.lease = 3 s",
        "failover.heartbeat.misses = 30",
        "failover.heartbeat.hung-after = 20 s",
        "failover.replication.replica-timeout = 10 s",
        "failover.replication.switchover-timeout = 20 s",
        "akka.cluster.seed-node-timeout = 500 ms",
        "akka.cluster.gossip-interval = 100 ms",
        "akka.cluster.failure-detector.heartbeat-interval = 100 ms",
        "akka.cluster.failure-detector.acceptable-heartbeat-pause = 2 s",
    ];

    private readonly NodeHost _host = app.Services.GetRequiredService<NodeHost>();

    public WebApplication App => app;

    public ActorSystem System { get; } = app.Services.GetRequiredService<NodeSystem>().Actors;

    public INodeService Service { get; } = app.Services.GetRequiredService<INodeService>();

    public Uri Url { get; } = app.Services.GetRequiredService<HttpAddress>().Url;

    public ExitReason ExitReason => _host.ExitReason;

    public static async Task<RunningNode> Start(
        IEnumerable<string> settings,
        Action<WebApplicationBuilder> configure,
        Action<WebApplication>? prepare = null
    )
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { Args = ["--hostBuilder:reloadConfigOnChange=false"] }
        );
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IHostLifetime, NestedHostLifetime>();
        builder.AddFailover(null, [.. RelaxedTimeouts, .. settings]);
        Configure(builder, configure);
        var app = builder.Build();
        try
        {
            app.MapFailover();
            prepare?.Invoke(app);
            await app.StartAsync().ConfigureAwait(false);
            return new RunningNode(app);
        }
        catch
        {
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public void SetIsolated(bool isIsolated) => MessageAuthenticator.Of(System).IsIsolated = isIsolated;

    public async Task Stop()
    {
        try
        {
            await app.StopAsync().ConfigureAwait(false);
        }
        finally
        {
            await app.DisposeAsync().ConfigureAwait(false);
        }
    }

    public async Task Kill()
    {
        // A killed process sends nothing more, but actors that stop do.
        SetIsolated(true);
        await System.Terminate().ConfigureAwait(false);
        // Threads cannot be killed. A cancelled token tells a hosted service that the shutdown is not graceful.
        foreach (var service in app.Services.GetServices<IHostedService>().Reverse())
        {
            if (service is not AkkaHostedService && service.GetType().Assembly != typeof(NodeHost).Assembly)
                await Task.Run(() => service.StopAsync(new CancellationToken(canceled: true)))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await app.DisposeAsync().ConfigureAwait(false);
    }

    private static void Configure(WebApplicationBuilder builder, Action<WebApplicationBuilder> configure)
    {
        const string AddedTwice = "Configure must not call AddFailover: the test formation has done so.";
        try
        {
            configure(builder);
        }
        catch (SettingsException incomplete)
        {
            throw new InvalidOperationException(AddedTwice, incomplete);
        }

        if (builder.Services.Count(service => service.ServiceType == typeof(NodeHost)) > 1)
            throw new InvalidOperationException(AddedTwice);
    }
}
