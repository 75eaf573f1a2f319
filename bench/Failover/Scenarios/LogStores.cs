using System.Diagnostics;
using System.Text.Json.Nodes;
using Failover.Formation;
using Failover.Testing;
using Npgsql;
using NpgsqlTypes;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>The log pipeline's throughput with each store, and how long events wait when its consumer is killed.</summary>
internal static class LogStores
{
    private const int CopiedEvents = 250_000;
    private const int EventsPerCopy = 5_000;

    public static async Task<Row> Run(Order order)
    {
        var sqlite = await Stage.On(["--logs", .. order.Options], formation => Measure("SQLite", order, formation));
        using var folder = new TemporaryDirectory();
        var server = new PostgresInstance(folder.Path, "data", FreePort.Take());
        var connection = $"Host=127.0.0.1;Port={server.Port};Username=postgres";
        await server.Create();
        await server.Start();
        try
        {
            string[] store = ["store=postgresql", $"postgresql.connection=\"{connection}\""];
            var postgres = await Stage.On(
                [
                    "--logs",
                    .. store.SelectMany(setting => new[] { "--set", $"failover.logs.{setting}" }),
                    .. order.Options,
                ],
                formation => Measure("PostgreSQL", order, formation)
            );
            var copy = Row.Number((long)await CopyRate(connection));
            return new Row("logs", [.. sqlite.Columns, .. postgres.Columns, ("plain COPY, events/s", copy)], []);
        }
        finally
        {
            await server.Stop();
        }
    }

    private static async Task<Row> Measure(string store, Order order, LocalFormation formation)
    {
        List<double> rates = [];
        while (rates.Count < order.Rounds)
            rates.Add((double)(await Load("--seconds", "1"))["stored a second"]!);
        var steady = Load("--rate", "50", "--seconds", "5");
        await Task.Delay(TimeSpan.FromSeconds(2));
        (await formation.Run("kill-primary")).Succeeded();
        return new Row(
            store,
            [
                ($"{store}, events/s", Row.Number((long)Quantile.Of(rates, 0.5))),
                ("longest wait with a kill", (string)(await steady)["longest wait (RTO)"]!),
            ],
            []
        );

        // The command fails if an event is lost or stored twice.
        async Task<JsonNode> Load(params string[] options) =>
            JsonNode.Parse((await formation.Run(["logs", "load", "--json", .. options])).Succeeded().Output)!;
    }

    /// <summary>The upper bound: the same events in a similar table, without a gateway, offsets or fencing.</summary>
    private static async Task<double> CopyRate(string connectionString)
    {
        await using var connection = new NpgsqlConnection(connectionString);
        await connection.OpenAsync();
        await using var create = new NpgsqlCommand(
            """
            create table copied (number bigint generated always as identity primary key, message_id text not null unique,
                level text not null, source text not null, timestamp timestamptz not null, message text not null)
            """,
            connection
        );
        await create.ExecuteNonQueryAsync();
        var (start, now) = (Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow);
        for (var batch = 0; batch < CopiedEvents / EventsPerCopy; batch++)
        {
            await using var rows = await connection.BeginBinaryImportAsync(
                "copy copied (message_id, level, source, timestamp, message) from stdin (format binary)"
            );
            for (var i = 0; i < EventsPerCopy; i++)
            {
                await rows.StartRowAsync();
                await rows.WriteAsync($"load-12345678-{batch:D7}-{i:D4}", NpgsqlDbType.Text);
                await rows.WriteAsync("INFO", NpgsqlDbType.Text);
                await rows.WriteAsync("load-12345678", NpgsqlDbType.Text);
                await rows.WriteAsync(now, NpgsqlDbType.TimestampTz);
                await rows.WriteAsync(
                    $"user {i} has signed in from 10.1.2.3 after two attempts, session {batch}",
                    NpgsqlDbType.Text
                );
            }

            await rows.CompleteAsync();
        }

        return CopiedEvents / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }
}
