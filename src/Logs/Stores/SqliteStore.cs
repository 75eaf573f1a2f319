using System.Data.Common;
using Failover.Storage.Disk;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Logs.Stores;

/// <summary>A SQLite store, for the nodes of one machine.</summary>
internal sealed class SqliteStore(string file, ILogger? log = null) : Store(Open(Prepare(file), writes: false))
{
    private const int Busy = 5;
    private const int SqlError = 1;
    private const int CannotOpen = 14;

    private readonly DbDataSource _writing = Open(file, writes: true);
    private readonly SqliteWriterFile _writer = new($"{file}-writer", log ?? NullLogger.Instance);

    protected override string Counter => "integer primary key";

    protected override async Task<DbConnection> OpenToWrite(CancellationToken cancellation)
    {
        var connection = await _writing.OpenConnectionAsync(cancellation);
        // SQLite recreates a deleted database with the default permissions.
        Restrict(file);
        // Readers do not wait for the writer, and each commit is synced to disk.
        await Execute(connection, "pragma journal_mode = wal; pragma synchronous = full", cancellation);
        return connection;
    }

    protected override void Restart() => SqliteConnection.ClearAllPools();

    protected override bool IsMissing(DbException refused) =>
        refused is SqliteException { SqliteErrorCode: SqlError or CannotOpen };

    protected override Task<int> Insert(
        DbConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    )
    {
        using var command = (SqliteCommand)connection.CreateCommand();
        // SQLite continues after the highest number that is left, so it would reuse those of deleted events.
        command.CommandText = """
            select max(coalesce((select max(number) from log_events), 0), coalesce((select processed from log_consumer), 0))
            """;
        var last = Math.Max((long)command.ExecuteScalar()!, MinNumber() - 1);
        command.CommandText = """
            insert into log_events (number, message_id, level, source, timestamp, message)
            values (@number, @id, @level, @source, @timestamp, @message) on conflict (message_id) do nothing
            """;
        var (id, level, source) = (Add("@id"), Add("@level"), Add("@source"));
        var (timestamp, message) = (Add("@timestamp"), Add("@message"));
        var number = command.Parameters.Add("@number", SqliteType.Integer);
        var stored = 0;
        foreach (var one in events)
        {
            cancellation.ThrowIfCancellationRequested();
            number.Value = last + stored + 1;
            id.Value = one.Id;
            level.Value = one.Level;
            source.Value = one.Source;
            timestamp.Value = one.Timestamp;
            message.Value = one.Message;
            stored += command.ExecuteNonQuery();
        }

        return Task.FromResult(stored);

        SqliteParameter Add(string name) => command.Parameters.Add(name, SqliteType.Text);
    }

    /// <summary>
    /// A process that is frozen in a transaction holds the lock, and blocks all writers. It has lost its term by now and would exit if it
    /// could, so it is safe to kill.
    /// </summary>
    protected override async Task EndOthers(DbConnection connection, CancellationToken cancellation)
    {
        try
        {
            await using var command = connection.CreateCommand();
            (command.CommandText, command.CommandTimeout) = ("begin immediate; commit", 1);
            await command.ExecuteNonQueryAsync(cancellation);
        }
        catch (SqliteException locked) when (locked.SqliteErrorCode == Busy)
        {
            _writer.KillIfLocking();
        }

        _writer.Claim();
    }

    /// <summary>
    /// SQLite's recovery trusts WAL frames whose sync has failed, and a power failure would then lose all later frames too. A checkpoint
    /// copies them to the database. If a reader prevents it, the next automatic checkpoint does the same.
    /// </summary>
    protected override Task MakeDurable(DbConnection connection, CancellationToken cancellation) =>
        Execute(connection, "pragma wal_checkpoint(truncate)", cancellation);

    /// <summary>SQLite gives its other files the permissions of the database.</summary>
    private static string Prepare(string file)
    {
        SyncedFiles.CreateDirectory(Path.GetDirectoryName(file)!);
        try
        {
            // Never opens an existing database: closing a descriptor releases all of the process's locks on the file.
            if (!File.Exists(file))
                PrivateFiles.Open(file, FileMode.CreateNew, FileShare.ReadWrite).Dispose();
        }
        catch (IOException) when (File.Exists(file))
        {
            // Another node has just created it.
        }

        Restrict(file);
        return file;
    }

    private static void Restrict(string file)
    {
        foreach (var suffix in (ReadOnlySpan<string>)["", "-wal", "-shm"])
            SyncedFiles.Restrict(file + suffix);
    }

    /// <summary>Readers are not pooled, because a pooled connection would keep reading a file that has been deleted or replaced.</summary>
    private static DbDataSource Open(string file, bool writes) =>
        SqliteFactory.Instance.CreateDataSource(
            new SqliteConnectionStringBuilder
            {
                DataSource = file,
                DefaultTimeout = 1,
                Pooling = writes,
                Mode = writes ? SqliteOpenMode.ReadWriteCreate : SqliteOpenMode.ReadWrite,
            }.ConnectionString
        );
}
