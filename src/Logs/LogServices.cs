using System.Threading.RateLimiting;
using Akka.Actor;
using Failover.Core.Membership;
using Failover.Logs.Gateway;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;
using Failover.Node.Api;
using Failover.Node.Http;
using Failover.Node.Status;

namespace Failover.Logs;

/// <summary>Registers the pipeline's services: gateway, source, consumer, store.</summary>
internal static class LogServices
{
    public static WebApplicationBuilder AddLogs(this WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddSingleton(provider =>
            LogSettings.From(provider.GetRequiredService<ActorSystem>().Settings.Config.GetConfig("failover"))
        );
        services.AddSingleton(provider => SourceOf(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(SharedDirectoryOf);
        services.AddSingleton(provider =>
        {
            var store = StoreOf(
                provider.GetRequiredService<LogSettings>(),
                provider.GetRequiredService<ILogger<Store>>()
            );
            var node = provider.GetRequiredService<INodeService>();
            // A consumer of release 0.4.0 would continue PostgreSQL's sequence, below these numbers.
            var isUpgraded = false;
            store.MinNumber = () =>
                (isUpgraded = isUpgraded || node.Current.Level >= ProtocolLevel.SafeDefaults.Value)
                    ? (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond
                    : 0;
            return store;
        });
        services.AddSingleton(provider => SetAsideIn(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(provider => LossesIn(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(provider =>
            CircuitBreakers.Create(TimeProvider.System, provider.GetRequiredService<ILogger<CircuitBreakers>>())
        );
        // GET /health includes the checks with this tag.
        services
            .AddHealthChecks()
            .AddCheck<LogHealth>("logs", tags: ["failover"])
            .AddCheck<LossHealth>("log-losses", tags: [RoleEndpoints.AdvisoryTag])
            .AddCheck<SharedDirectoryHealth>("log-directory", tags: [RoleEndpoints.AdvisoryTag]);
        services
            .AddSingleton<LogMetrics>()
            .AddSingleton(provider => new ConcurrencyLimiter(
                new() { PermitLimit = provider.GetRequiredService<LogSettings>().RequestBytes }
            ))
            .AddSingleton<StatusReport>()
            .AddHostedService<WaitingEvents>();
        return builder.AddPrimaryService<Consumer>();
    }

    private static DeadLetterFile SetAsideIn(LogSettings settings, TimeProvider time)
    {
        var path = Path.Combine(settings.Directory, "set-aside", $"{settings.Node}.ndjson");
        SyncedFiles.Restrict(path);
        return new(path, time);
    }

    private static SharedDirectory SharedDirectoryOf(IServiceProvider provider)
    {
        var node = provider.GetRequiredService<INodeService>();
        return SharedDirectory.Of(
            provider.GetRequiredService<LogSettings>(),
            () => DataNodes(node.Current),
            () => node.Current.Level,
            TimeProvider.System
        );
    }

    private static string[] DataNodes(NodeSnapshot now) =>
        now.Partitions.SelectMany(partition => partition.InSync).Distinct().ToArray() is [_, ..] inSync
            ?
            [
                .. now
                    .Nodes.Where(node => node is { Replicas.IsEmpty: false, Stage: not ("not-added" or "removed") })
                    .Select(node => node.Node)
                    .Union(inSync)
                    .Select(node => node.Value),
            ]
            : [];

    /// <summary>In the data directory: with Kafka and PostgreSQL, no other one has to be writable.</summary>
    private static LossFile LossesIn(LogSettings settings, TimeProvider time) =>
        new(Path.Combine(settings.DataDirectory, "lost-events.ndjson"), time);

    private static ISource SourceOf(LogSettings settings, TimeProvider time) =>
        settings.Source == "embedded"
            ? new Sources.Inbox(settings.InboxDirectory, settings.Node, settings.InboxBytes, settings.ReplayBytes, time)
            : new KafkaSource(settings.Required("kafka.topic"), settings.KafkaClient());

    private static Store StoreOf(LogSettings settings, ILogger log) =>
        settings.Store == "sqlite"
            ? new SqliteStore(settings.SqliteFile, log)
            : new PostgresStore(settings.PostgresConnection());
}
