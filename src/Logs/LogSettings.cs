using Akka.Configuration;
using Failover.Logs.Sources;
using Failover.Node.Configuration;
using Npgsql;

namespace Failover.Logs;

/// <summary>The settings of <c>failover.logs</c>, documented in <c>hocon/reference.conf</c>.</summary>
/// <param name="Node">This node's name.</param>
/// <param name="Directory">The directory of the inbox and the SQLite database.</param>
internal sealed record LogSettings(
    string Node,
    string Source,
    string Store,
    string Directory,
    string DataDirectory,
    long InboxBytes,
    long ReplayBytes,
    int RequestBytes,
    long BodyBytes,
    Config Config
)
{
    public string InboxDirectory => Path.Combine(Directory, "inbox");

    public string SqliteFile => Path.GetFullPath(Path.Combine(Directory, "logs.db"));

    /// <exception cref="SettingsException">A setting is invalid.</exception>
    public static LogSettings From(Config failover)
    {
        var logs = failover.GetConfig("logs");
        var data = Path.GetFullPath(failover.GetString("data-dir"));
        var beside = Path.GetDirectoryName(data)!;
        return new LogSettings(
            failover.GetString("node"),
            OneOf("source", "embedded", "kafka"),
            OneOf("store", "sqlite", "postgresql"),
            logs.GetString("directory") is { Length: > 0 } given ? given : Path.Combine(beside, "logs"),
            data,
            // A segment leaves the backlog only when the next one is read, so more than one must fit.
            Size("limits.inbox", atLeast: 2 * InboxWriter.SegmentBytes),
            Size("limits.replay", atLeast: 0),
            (int)Math.Min(Size("limits.requests", atLeast: 1), int.MaxValue),
            failover.GetByteSize("limits.body")!.Value,
            logs
        );

        string OneOf(string key, params string[] allowed) =>
            logs.GetString(key) is var value && allowed.Contains(value)
                ? value
                : throw new SettingsException(
                    $"failover.logs.{key} is \"{value}\"; it must be {string.Join(" or ", allowed)}"
                );

        long Size(string key, long atLeast) =>
            logs.GetByteSize(key) is { } size && size >= atLeast
                ? size
                : throw new SettingsException(
                    $"failover.logs.{key} is {logs.GetString(key)}; it must be a size of at least {atLeast} bytes"
                );
    }

    /// <exception cref="SettingsException">The setting is empty.</exception>
    public string Required(string key) =>
        Config.GetString(key) is { Length: > 0 } value
            ? value
            : throw new SettingsException($"failover.logs.{key} must be set");

    /// <summary>Npgsql's connection string.</summary>
    public string PostgresConnection()
    {
        try
        {
            // A short timeout, so that an unresponsive address is retried soon.
            var connection = new NpgsqlConnectionStringBuilder($"Timeout=5;{Required("postgresql.connection")}");
            if (Config.GetString("postgresql.password") is { Length: > 0 } password)
                connection.Password = password;
            return connection.ConnectionString;
        }
        catch (ArgumentException wrong)
        {
            throw new SettingsException($"failover.logs.postgresql.connection: {wrong.Message}");
        }
    }

    /// <summary>The librdkafka configuration.</summary>
    public Dictionary<string, string> KafkaClient()
    {
        var client = Config
            .GetStringList("kafka.client")
            .Select(setting => setting.Split('=', 2))
            .ToDictionary(setting => setting[0].Trim(), setting => setting.ElementAtOrDefault(1)?.Trim() ?? "");
        client["bootstrap.servers"] = Required("kafka.brokers");
        // An auto-created topic usually has one replica, so the loss of a broker would lose acknowledged events.
        client.TryAdd("allow.auto.create.topics", "false");
        if (Config.GetString("kafka.password") is { Length: > 0 } password)
            client["sasl.password"] = password;
        return client;
    }
}
