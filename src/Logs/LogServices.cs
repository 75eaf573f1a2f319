using System.Threading.RateLimiting;
using Akka.Actor;
using Failover.Logs.Gateway;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;
using Failover.Node.Http;

namespace Failover.Logs;

/// <summary>Puts the pipeline together: gateway, source, consumer, store.</summary>
internal static class LogServices
{
    public static WebApplicationBuilder AddLogs(this WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddSingleton(provider =>
            LogSettings.From(provider.GetRequiredService<ActorSystem>().Settings.Config.GetConfig("failover"))
        );
        services.AddSingleton(provider => SourceOf(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(provider =>
            StoreOf(provider.GetRequiredService<LogSettings>(), provider.GetRequiredService<ILogger<Store>>())
        );
        services.AddSingleton(provider => SetAsideIn(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(provider => LossesIn(provider.GetRequiredService<LogSettings>(), TimeProvider.System));
        services.AddSingleton(provider =>
            Circuits.Create(TimeProvider.System, provider.GetRequiredService<ILogger<Circuits>>())
        );
        // GET /health counts the checks with this tag.
        services
            .AddHealthChecks()
            .AddCheck<LogHealth>("logs", tags: ["failover"])
            .AddCheck<LossHealth>("log-losses", tags: [RoleEndpoints.AdvisoryTag]);
        services
            .AddSingleton<LogMetrics>()
            .AddSingleton(provider => new ConcurrencyLimiter(
                new() { PermitLimit = provider.GetRequiredService<LogSettings>().RequestBytes }
            ))
            .AddSingleton<StatusReport>()
            .AddHostedService<WaitingEvents>();
        return builder.AddPrimaryService<Consumer>();
    }

    private static SetAsideFile SetAsideIn(LogSettings settings, TimeProvider time) =>
        new(Path.Combine(settings.Directory, "set-aside", $"{settings.Node}.ndjson"), time);

    /// <summary>In the data directory: with Kafka and PostgreSQL, no other one has to be writable.</summary>
    private static LossFile LossesIn(LogSettings settings, TimeProvider time) =>
        new(Path.Combine(settings.DataDirectory, "lost-events.ndjson"), time);

    private static ISource SourceOf(LogSettings settings, TimeProvider time) =>
        settings.Source == "embedded"
            ? new Sources.Inbox(
                Path.Combine(settings.Directory, "inbox"),
                settings.Node,
                settings.InboxBytes,
                settings.ReplayBytes,
                time
            )
            : new KafkaSource(settings.Required("kafka.topic"), settings.KafkaClient());

    private static Store StoreOf(LogSettings settings, ILogger log) =>
        settings.Store == "sqlite"
            ? new SqliteStore(Path.Combine(Directory.CreateDirectory(settings.Directory).FullName, "logs.db"), log)
            : new PostgresStore(settings.PostgresConnection());
}
