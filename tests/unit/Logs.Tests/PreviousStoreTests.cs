using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Microsoft.Data.Sqlite;

namespace Failover.Logs.Tests;

/// <summary>A new formation, whose epochs start at 1, uses the store of an earlier one.</summary>
[Trait("Tier", "Slow")]
public sealed class PreviousStoreTests : Pipeline
{
    private readonly TemporaryDirectory _logs = new();

    [Fact]
    public async Task The_refusal_is_reported_with_a_remedy_that_stores_the_backlog()
    {
        await using (var store = new SqliteStore(_logs["logs.db"]))
            await store.Begin(7, "former", default);
        await using (var inbox = new Inbox(_logs["inbox"], "former", 1 << 20, 0, TimeProvider.System))
            await inbox.Append(Events.Of("a"), default);
        await Start([$"failover.logs.directory={_logs.Path}"], "--nodes", "1");

        var status = await Until("app1", each => each.GetProperty("troubles").GetArrayLength() > 0, "a trouble shows");
        var reason = status.GetProperty("troubles")[0].GetProperty("reason").GetString()!;
        Assert.StartsWith("the store has a newer epoch", reason, StringComparison.Ordinal);
        await using (var connection = new SqliteConnection($"Data Source={_logs["logs.db"]};Pooling=false"))
        await using (var remedy = new SqliteCommand(reason.Split("run: ")[1], connection))
        {
            await connection.OpenAsync();
            await remedy.ExecuteNonQueryAsync();
        }

        await Until(
            "app1",
            each => each.GetProperty("processed").GetInt64() == 1 && each.GetProperty("troubles").GetArrayLength() == 0,
            "the backlog is stored"
        );
    }

    public override ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _logs.Dispose();
    }
}
