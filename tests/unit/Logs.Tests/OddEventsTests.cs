using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Confluent.Kafka;

namespace Failover.Logs.Tests;

/// <summary>Records of other programs, by both ways into each store of a real node. Each is stored once, refused, or set aside.</summary>
[Collection(nameof(PostgresServer))]
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class OddEventsTests(PostgresServer postgres) : Pipeline
{
    private const string Node = "app1";
    private const string Snow = "snow ☃ and 😀";
    private const string NoSnow = "has no equivalent in encoding \"LATIN1\"";

    private static readonly string[] Records = File.ReadAllLines("odd-events.ndjson");

    private readonly MockBroker _broker = new();

    private string Logs => $"{Formation.Node(Node).Http}/api/logs";

    [Theory]
    [InlineData("SQLite")]
    [InPostgres("UTF8", "LATIN1")]
    public async Task Over_http_a_line_that_is_no_event_is_refused_by_its_number(string store)
    {
        await StartWith(store);

        Assert.Contains("(line 1)", await Refusal(string.Join('\n', Records)), StringComparison.Ordinal);
        Assert.Contains("must be text, not null", await Refusal(Records[0]), StringComparison.Ordinal);
        Assert.Contains("must be text, not null", await Refusal(Records[3]), StringComparison.Ordinal);
        Assert.Contains("'level', 'source'", await Refusal(Records[4]), StringComparison.Ordinal);
        foreach (
            var record in (string[])
                [Records[1], Records[2], Records[1], """{"level":"INFO","source":"x","message":"last"}"""]
        )
            Assert.Null(await Refusal(record));

        await Shows(store, ["two hours ahead", Snow, "last"], [NoSnow]);
    }

    [Theory]
    [InlineData("SQLite")]
    [InPostgres("UTF8", "LATIN1")]
    public async Task From_Kafka_all_text_is_stored_and_the_rest_is_set_aside_with_its_reason(string store)
    {
        // Programs in Go write this for a time that they have not set.
        const string zero = """{"level":"INFO","source":"x","message":"no time","timestamp":"0001-01-01T00:00:00Z"}""";
        using var other = new ProducerBuilder<Null, string?>(
            new ProducerConfig { BootstrapServers = _broker.Address }
        ).Build();
        foreach (var record in (string?[])[.. Records, Records[1], zero, null, "last"])
            await other.ProduceAsync(new TopicPartition("log-events", 0), new() { Value = record });

        await StartWith(store, "failover.logs.source=kafka", $"failover.logs.kafka.brokers={_broker.Address}");

        var stored = await Shows(
            store,
            ["two hours ahead", Snow, Records[3], Records[4], "no time", "last"],
            ["the event's message is null", "the record is empty", NoSnow]
        );
        Assert.Equal(["UNKNOWN", "UNKNOWN", "INFO", "UNKNOWN"], stored.TakeLast(4).Select(one => one.Level));
        Assert.Equal(Records[0], (await SetAside())[0].Text);
    }

    public override ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _broker.Dispose();
    }

    private async Task StartWith(string store, params string[] settings) =>
        await Start(
            store == "SQLite"
                ? settings
                :
                [
                    .. settings,
                    "failover.logs.store=postgresql",
                    $"failover.logs.postgresql.connection={await postgres.NewDatabase(store)}",
                ],
            "--nodes",
            "1"
        );

    /// <returns>Null if it is accepted.</returns>
    private async Task<string?> Refusal(string body)
    {
        using var content = new StringContent(body, null, "application/x-ndjson");
        using var answer = await Formation.Http.PostAsync(Logs, content);
        if (answer.StatusCode == HttpStatusCode.Accepted)
            return null;
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("detail").GetString();
    }

    /// <summary>LATIN1 sets the snow aside, so that it can be posted again. The other stores keep it.</summary>
    private async Task<IReadOnlyList<StoredEvent>> Shows(string store, List<string> messages, List<string> reasons)
    {
        _ = store == "LATIN1" ? messages.Remove(Snow) : reasons.Remove(NoSnow);
        await Until(Node, status => status.GetProperty("processed").GetInt64() >= messages.Count, "all is stored");

        var stored = await Find("");
        Assert.Equal(messages, stored.Select(one => one.Message));
        Assert.Equal(new DateTimeOffset(2026, 12, 20, 10, 0, 0, TimeSpan.Zero), stored[0].Timestamp);
        Assert.Equal([stored[0]], await Find("?from=2026-12-20T04:59:00-05:00&to=2026-12-20T05:01:00-05:00"));
        var aside = await SetAside();
        Assert.Equal(reasons.Count, aside.Length);
        Assert.All(reasons, reason =>
            Assert.Single(aside, each => each.Reason.EndsWith(reason, StringComparison.Ordinal))
        );
        Assert.Equal(store == "LATIN1", aside.Any(each => each.Event is { Id: "u-1", Message: Snow }));
        return stored;
    }

    private async Task<IReadOnlyList<StoredEvent>> Find(string query) =>
        (await Formation.Http.GetFromJsonAsync(Logs + query, LogDocuments.Default.EventsDocument))!.Events;

    private async Task<SetAsideDocument[]> SetAside() =>
        (await Status(Node)).GetProperty("setAsideFile").GetString() is { } file && File.Exists(file)
            ?
            [
                .. File.ReadLines(file)
                    .Where(line => line.Length > 0)
                    .Select(line => JsonSerializer.Deserialize(line, LogDocuments.Default.SetAsideDocument)!),
            ]
            : [];
}
