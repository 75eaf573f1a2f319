using System.Diagnostics;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Logs.Tests;

/// <summary>Other programs use the store's file too.</summary>
public sealed class SqliteStoreTests : IAsyncLifetime
{
    private const string HoldLock = """
        import sqlite3, sys
        connection = sqlite3.connect(sys.argv[1], isolation_level=None)
        connection.execute(sys.argv[2]).fetchall()
        print("ready", flush=True)
        sys.stdin.read()
        """;

    private readonly TemporaryDirectory _directory = new();
    private readonly FakeLogger _log = new();
    private readonly SqliteStore _store;
    private long? _position;

    public SqliteStoreTests() => _store = new SqliteStore(Database, _log);

    /// <summary>The name would end a connection string that is not quoted.</summary>
    private string Database => _directory["a;b.db"];

    public async ValueTask InitializeAsync() => await _store.Begin(1, "app1", default);

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_previous_consumer_that_holds_the_lock_is_killed()
    {
        using var previous = await StartPreviousConsumer("begin immediate");

        await _store.Begin(2, "app2", default);

        await previous.WaitForExitAsync();
        Assert.Equal(128 + 9, previous.ExitCode);
        Assert.Contains($"process {previous.Id}", _log.LatestRecord.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_previous_consumer_is_spared_while_another_program_holds_the_lock()
    {
        using var previous = await StartPreviousConsumer("select * from log_events");
        await using (var retention = await Open())
        {
            await retention.BeginTransactionAsync();
            await Assert.ThrowsAsync<SqliteException>(() => _store.Begin(2, "app2", default));
        }

        previous.StandardInput.Close();
        await previous.WaitForExitAsync();
        Assert.Equal(0, previous.ExitCode);
    }

    [Fact]
    public async Task Numbers_keep_growing_after_all_events_were_deleted()
    {
        await Write("a", "b");
        await using (var retention = await Open())
        await using (var delete = new SqliteCommand("delete from log_events", retention))
            await delete.ExecuteNonQueryAsync();

        await Write("c", "c", "d");

        var found = await _store.Find(new(null, null, null, null, After: 2, Limit: 10), default);
        Assert.Equal([(3L, "c"), (4L, "d")], found.Select(one => (one.Number, one.Id)));
    }

    [Fact]
    public async Task A_replaced_file_is_noticed_and_the_next_events_are_stored_in_it()
    {
        var backup = _directory["backup"];
        await using (var connection = await Open())
        await using (var copy = new SqliteCommand($"vacuum into '{backup}'", connection))
            await copy.ExecuteNonQueryAsync();
        await Write("a");
        Dictionary<string, long> stored = new() { ["0"] = _position!.Value };
        Assert.True(await _store.Holds(1, stored, default));
        foreach (var file in Directory.GetFiles(_directory.Path, "a;b.db*"))
            File.Delete(file);
        File.Move(backup, Database);

        Assert.False(await _store.Holds(1, stored, default));
        Assert.Empty((await _store.Begin(1, "app1", default)).Positions);
        _position = null;
        await Write("a");

        Assert.True(await _store.Holds(1, stored, default));
    }

    [Fact]
    public async Task Queries_show_a_replaced_file_at_once()
    {
        var backup = _directory["backup"];
        await Write("a");
        await using (var connection = await Open())
        await using (var copy = new SqliteCommand($"vacuum into '{backup}'", connection))
            await copy.ExecuteNonQueryAsync();
        await Write("b");
        Query all = new(null, null, null, null, After: 0, Limit: 10);
        Assert.Equal(2, (await _store.Find(all, default)).Count);

        foreach (var file in Directory.GetFiles(_directory.Path, "a;b.db*"))
            File.Delete(file);
        File.Move(backup, Database);

        Assert.Equal("a", Assert.Single(await _store.Find(all, default)).Id);
    }

    private async Task<SqliteConnection> Open()
    {
        var connection = new SqliteConnection($"Data Source='{Database}';Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>It ends with its standard input.</summary>
    private async Task<Process> StartPreviousConsumer(string statement)
    {
        var process = Process.Start(
            new ProcessStartInfo("python3", ["-c", HoldLock, Database, statement])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        Assert.Equal("ready", await process.StandardOutput.ReadLineAsync());
        await File.WriteAllTextAsync($"{Database}-writer", $"{process.Id} {process.StartTime:O}");
        return process;
    }

    private async Task Write(params string[] ids)
    {
        var next = (_position ?? 0) + 1;
        await _store.Write(new Batch("0", next, Events.Of(ids)), _position, 1, Events.Noon, null, default);
        _position = next;
    }
}
