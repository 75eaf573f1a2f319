using System.Data.Common;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Npgsql;

namespace Failover.Logs.Tests;

/// <summary>What every store promises.</summary>
[Collection(nameof(PostgresServer))]
public sealed class StoreTests(PostgresServer postgres) : IAsyncLifetime
{
    private static readonly Query All = new(null, null, null, null, 0, 100);

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-store-").FullName;
    private Store? _store;
    private string _connection = "";
    private long? _position;

    private string Database => new NpgsqlConnectionStringBuilder(_connection).Database!;

    private Store Store => _store!;

    [Theory]
    [InlineData("SQLite")]
    [InPostgres]
    public async Task Stores_an_event_once_and_remembers_how_far_it_came(string kind)
    {
        await Open(kind);
        await Store.Begin(1, "app1", default);
        Assert.Equal(2, await Write(1, 10, "a", "b"));
        Assert.Equal(1, await Write(1, 20, "b", "c"));

        Assert.Equal(["a", "b", "c"], await Stored());
        var reached = await Store.Begin(2, "app2", default);
        Assert.Equal((3L, 1L, 20L), (reached.Processed, reached.Duplicates, reached.Positions["0"]));
        Assert.Equal(Events.Noon, (await Store.Find(All, default))[0].Timestamp);
    }

    [Theory]
    [InlineData("SQLite")]
    [InPostgres]
    public async Task Refuses_a_consumer_when_a_newer_one_has_begun_and_keeps_nothing_of_what_it_wrote(string kind)
    {
        await Open(kind);
        await Store.Begin(1, "app1", default);
        await Write(1, 10, "a");
        await Store.Begin(2, "app2", default);

        await Assert.ThrowsAsync<FencedException>(() => Write(1, 20, "late"));
        await Assert.ThrowsAsync<FencedException>(() => Store.Begin(1, "app1", default));

        Assert.Equal(["a"], await Stored());
        var progress = await Store.Progress(default);
        Assert.Equal((2L, "app2", 10L), (progress.Epoch, progress.Node, progress.Positions["0"]));
    }

    [Theory]
    [InlineData("SQLite")]
    [InPostgres]
    public async Task Refuses_a_write_that_does_not_continue_its_position_and_epoch(string kind)
    {
        await Open(kind);
        Assert.False(await Store.Holds(1, Progress.None.Positions, default));
        await Store.Begin(1, "app1", default);
        await Refused(from: 10, epoch: 1);
        await Write(1, 10, "a");

        await Refused(from: null, epoch: 1);
        await Refused(from: 5, epoch: 1);
        await Refused(from: 20, epoch: 1);
        await Refused(from: 10, epoch: 2);

        Assert.Equal(["a"], await Stored());
        Assert.Equal(10, (await Store.Progress(default)).Positions["0"]);

        Task Refused(long? from, long epoch) =>
            Assert.ThrowsAsync<StoreChangedException>(() =>
                Store.Write(new Batch("0", 30, Events.Of("late")), from, epoch, Events.Noon, null, default)
            );
    }

    [Fact]
    public async Task A_new_consumer_does_not_rely_on_the_write_ahead_log_of_its_predecessor()
    {
        await Open("SQLite");
        await Store.Begin(1, "app1", default);
        await Write(1, 10, "a");

        await Store.Begin(2, "app2", default);

        var withoutLog = Path.Combine(_directory, "copy.db");
        File.Copy(Path.Combine(_directory, "logs.db"), withoutLog);
        await using var copy = new SqliteStore(withoutLog);
        Assert.Equal("a", Assert.Single(await copy.Find(All, default)).Id);
    }

    [Theory]
    [InlineData("SQLite")]
    [InPostgres]
    public async Task Finds_events_by_level_source_time_and_number(string kind)
    {
        await Open(kind);
        await Store.Begin(1, "app1", default);
        LogEvent[] events =
        [
            Events.One("1"),
            Events.One("2", level: "ERROR"),
            Events.One("3", source: "it's \"quoted\""),
            Events.One("4") with
            {
                Timestamp = Events.Noon.AddMinutes(5.5),
            },
        ];
        await Store.Write(new Batch("0", 1, events), null, 1, Events.Noon, null, default);

        Assert.Equal(["2"], await Stored(All with { Level = "error" }));
        Assert.Equal(["3"], await Stored(All with { Source = "it's \"quoted\"" }));
        Assert.Equal(["4"], await Stored(All with { From = Events.Noon.AddMinutes(5) }));
        Assert.Equal(["1", "2", "3"], await Stored(All with { To = Events.Noon.AddMinutes(5) }));
        Assert.Equal(["3", "4"], await Stored(All with { Limit = -2 }));
        var second = (await Store.Find(All, default))[1].Number;
        Assert.Equal(["3"], await Stored(All with { After = second, Limit = 1 }));
    }

    [Theory]
    [InlineData("SQLite")]
    [InPostgres]
    public async Task A_reader_finds_the_events_of_a_database_that_lost_those_it_had_read(string kind)
    {
        await Open(kind);
        Store.MinNumber = () => 1000;
        await Store.Begin(1, "app1", default);
        await Write(1, 10, "a", "b");
        // The clock has not advanced.
        await Write(1, 20, "c");
        var read = await Store.Find(All, default);
        await Store.DisposeAsync();

        await Open(kind, file: "restored.db");
        (Store.MinNumber, _position) = (() => 2000, null);
        await Store.Begin(1, "app1", default);
        await Write(1, 10, "d");

        Assert.Equal([1000, 1001, 1002], read.Select(one => one.Number));
        Assert.Equal(["d"], await Stored(All with { After = read[^1].Number }));
    }

    [Theory]
    [InPostgres]
    public async Task Names_the_events_that_the_databases_encoding_lacks_and_stores_the_others_without_them(string kind)
    {
        await Open(kind, "LATIN1");
        await Store.Begin(1, "app1", default);
        await Write(1, 1, "there already");
        LogEvent[] events =
        [
            Events.One("a"),
            Events.One("b") with
            {
                Message = "snow ☃",
            },
            Events.One("there already"),
            Events.One("c") with
            {
                Message = "Núñez",
            },
            Events.One("☃"),
        ];

        var refused = await Assert.ThrowsAsync<UnstorableException>(() => Write(1, 2, events));
        Assert.Equal(["b", "☃"], refused.Refused.Select(each => each.Event!.Id));
        Assert.Contains("has no equivalent in encoding \"LATIN1\"", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["there already"], await Stored());

        Assert.Equal(2, await Write(1, 2, [events[0], events[2], events[3]]));
        Assert.Equal(["there already", "a", "c"], await Stored());
    }

    /// <summary>A connection to a database that is read-only stays so for as long as it lives.</summary>
    [Theory]
    [InPostgres]
    public async Task Writes_again_as_soon_as_the_database_lets_it(string kind)
    {
        await Open(kind);
        await Store.Begin(1, "app1", default);
        await postgres.Do("postgres", $"alter database {Database} set default_transaction_read_only = on");
        await Store.Begin(2, "app1", default);
        await postgres.Do(
            "postgres",
            $"select pg_terminate_backend(pid) from pg_stat_activity where datname = '{Database}'"
        );

        await Assert.ThrowsAnyAsync<DbException>(() => Write(2, 1, "a"));
        await Assert.ThrowsAnyAsync<DbException>(() => Write(2, 1, "a"));
        await postgres.Do("postgres", $"alter database {Database} reset default_transaction_read_only");

        // The first one may still find an old connection, and closes it.
        await Record.ExceptionAsync(() => Write(2, 1, "a"));
        await Write(2, 1, "a");
        Assert.Equal(["a"], await Stored());
    }

    /// <summary>An administrator has made the tables, and this user may do nothing but use them.</summary>
    [Theory]
    [InPostgres]
    public async Task Needs_no_more_rights_than_to_read_insert_and_update(string kind)
    {
        await Open(kind);
        await Store.Begin(1, "app1", default);
        var user = $"user_{Guid.NewGuid():N}";
        await postgres.Do(
            Database,
            $"create role {user} login; grant select, insert, update on log_events, log_positions, log_consumer to {user}"
        );
        await using var modest = new PostgresStore(
            new NpgsqlConnectionStringBuilder(_connection) { Username = user }.ConnectionString
        );

        await modest.Begin(2, "app2", default);
        await modest.Write(new Batch("0", 1, Events.Of("a")), null, 2, Events.Noon, null, default);

        Assert.Equal(["a"], await Stored());
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Store.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task Open(string kind, string encoding = "UTF8", string file = "logs.db")
    {
        if (kind == "SQLite")
        {
            _store = new SqliteStore(Path.Combine(_directory, file));
            return;
        }

        _connection = await postgres.NewDatabase(encoding);
        _store = new PostgresStore(_connection);
    }

    private Task<int> Write(long epoch, long position, params string[] ids) => Write(epoch, position, Events.Of(ids));

    private async Task<int> Write(long epoch, long position, LogEvent[] events)
    {
        var stored = await Store.Write(new Batch("0", position, events), _position, epoch, Events.Noon, null, default);
        _position = position;
        return stored;
    }

    private async Task<string[]> Stored(Query? query = null) =>
        [.. (await Store.Find(query ?? All, default)).Select(one => one.Id)];
}
