using System.Data.Common;
using System.Globalization;
using System.Text;
using Failover.Logs.Sources;

namespace Failover.Logs.Stores;

/// <summary>
/// Stores events together with the source positions and the consumer's epoch. One transaction writes them all, and fails if a newer
/// consumer has started, so each event is stored exactly once even if a node is killed, partitioned or frozen. A position advances by
/// compare-and-set, so it never skips events that the database has lost.
/// </summary>
internal abstract class Store(DbDataSource data) : IAsyncDisposable
{
    private const string Positions = "select partition, position from log_positions";
    private const string Consumer = "select epoch, node, processed, duplicates, stored_at, gap_ms from log_consumer";

    /// <summary>
    /// The lowest number for the next event, or 0 to continue the database's own count. A database that is restored would otherwise
    /// issue numbers again, and a reader that pages by number would miss those events.
    /// </summary>
    public Func<long> MinNumber { get; set; } = () => 0;

    /// <summary>The SQL type of an auto-incrementing primary key.</summary>
    protected abstract string Counter { get; }

    /// <summary>Makes this epoch's consumer the only writer, fencing earlier ones.</summary>
    /// <returns>The progress to resume from.</returns>
    /// <exception cref="FencedException">A newer consumer has started.</exception>
    public Task<Progress> Begin(long epoch, string node, CancellationToken cancellation) =>
        Change(connection => Begin(connection, epoch, node, cancellation), cancellation);

    private async Task<Progress> Begin(DbConnection connection, long epoch, string node, CancellationToken cancellation)
    {
        await MakeTables(connection, cancellation);
        if ((await ReadProgress(connection, cancellation)).Epoch > epoch)
            throw new FencedException(epoch);
        await EndOthers(connection, cancellation);
        await MakeDurable(connection, cancellation);
        var isNewest = await Execute(
            connection,
            """
            insert into log_consumer (one, epoch, node, processed, duplicates) values (1, @epoch, @node, 0, 0)
            on conflict (one) do update set epoch = excluded.epoch, node = excluded.node
            where log_consumer.epoch <= excluded.epoch
            """,
            cancellation,
            ("epoch", epoch),
            ("node", node)
        );
        // Read last: by now the previous consumer's in-flight transaction has committed or been rejected.
        return isNewest > 0 ? await ReadProgress(connection, cancellation) : throw new FencedException(epoch);
    }

    /// <summary>Creates the tables only if they are missing, because the database user may lack the privilege to create any.</summary>
    private async Task MakeTables(DbConnection connection, CancellationToken cancellation)
    {
        try
        {
            const string all = "select 1 from log_events, log_positions, log_consumer where 1 = 0";
            await Execute(connection, all, cancellation);
            return;
        }
        catch (DbException missing) when (IsMissing(missing))
        {
            // This is the first consumer.
        }

        await Execute(
            connection,
            $"""
            create table if not exists log_events (
                number {Counter}, message_id text not null unique, level text not null, source text not null,
                timestamp timestamptz not null, message text not null);
            create table if not exists log_positions (partition text primary key, position bigint not null);
            create table if not exists log_consumer (
                one integer primary key, epoch bigint not null, node text not null, processed bigint not null,
                duplicates bigint not null, stored_at timestamptz, gap_ms double precision)
            """,
            cancellation
        );
    }

    /// <summary>Atomically stores the events, advances the partition's position and checks the epoch.</summary>
    /// <param name="from">The partition's stored position, which the batch continues; null if it has none.</param>
    /// <param name="gap">After a consumer change, how long events waited with nothing stored.</param>
    /// <returns>The number of new events.</returns>
    /// <exception cref="FencedException">A newer consumer has started.</exception>
    /// <exception cref="StoreChangedException">The store has a different position, or an older epoch.</exception>
    /// <exception cref="UnstorableException">Some events can never be stored. Retry without them.</exception>
    public Task<int> Write(
        Batch batch,
        long? from,
        long epoch,
        DateTimeOffset now,
        TimeSpan? gap,
        CancellationToken cancellation
    ) => Change(connection => Write(connection, batch, from, epoch, now, gap, cancellation), cancellation);

    private async Task<int> Write(
        DbConnection connection,
        Batch batch,
        long? from,
        long epoch,
        DateTimeOffset now,
        TimeSpan? gap,
        CancellationToken cancellation
    )
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        var stored = await Insert(connection, batch.Events, cancellation);
        var hasAdvanced = await Advance(connection, batch, from, cancellation);
        var isAllowed = await Execute(
            connection,
            $"""
            update log_consumer set processed = processed + @stored, duplicates = duplicates + @duplicates, stored_at = @now
                {(gap is null ? "" : ", gap_ms = @gap")}
            where epoch = @epoch
            """,
            cancellation,
            [
                ("stored", stored),
                ("duplicates", batch.Events.Count - stored),
                ("now", now),
                ("epoch", epoch),
                .. gap is { } time ? [("gap", time.TotalMilliseconds)] : Array.Empty<(string, object)>(),
            ]
        );
        if (isAllowed == 0 && (await ReadProgress(connection, cancellation)).Epoch > epoch)
            throw new FencedException(epoch);
        if (isAllowed == 0 || hasAdvanced == 0)
            throw new StoreChangedException(batch.Partition);
        await transaction.CommitAsync(cancellation);
        return stored;
    }

    /// <returns>0 if the stored position is not <paramref name="from"/>.</returns>
    private static Task<int> Advance(DbConnection connection, Batch batch, long? from, CancellationToken cancellation)
    {
        (string, object)[] values = [("partition", batch.Partition), ("position", batch.Position)];
        return from is { } expected
            ? Execute(
                connection,
                "update log_positions set position = @position where partition = @partition and position = @expected",
                cancellation,
                [.. values, ("expected", expected)]
            )
            : Execute(
                connection,
                "insert into log_positions (partition, position) values (@partition, @position) on conflict do nothing",
                cancellation,
                values
            );
    }

    /// <summary>Whether the store still has this epoch, and everything up to these positions.</summary>
    public async Task<bool> Holds(
        long epoch,
        IReadOnlyDictionary<string, long> positions,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var connection = await data.OpenConnectionAsync(cancellation);
            var progress = await ReadProgress(connection, cancellation);
            if (progress.Epoch == epoch && progress.Behind(positions) is [])
                return true;
        }
        catch (DbException missing) when (IsMissing(missing))
        {
            // The database is new.
        }

        Restart();
        return false;
    }

    /// <summary>Any node may call it.</summary>
    public async Task<Progress> Progress(CancellationToken cancellation)
    {
        await using var connection = await data.OpenConnectionAsync(cancellation);
        return await ReadProgress(connection, cancellation);
    }

    /// <summary>Stored events, in the order in which they were stored.</summary>
    public async Task<IReadOnlyList<StoredEvent>> Find(Query query, CancellationToken cancellation)
    {
        var (conditions, values) = query.Conditions();
        await using var connection = await data.OpenConnectionAsync(cancellation);
        await using var command = Command(
            connection,
            $"""
            select number, message_id, level, source, timestamp, message from log_events
            where {string.Join(" and ", conditions)} order by number {(query.Limit < 0 ? "desc" : "")} limit @limit
            """,
            values
        );
        await using var rows = await command.ExecuteReaderAsync(cancellation);
        var found = new List<StoredEvent>();
        while (await rows.ReadAsync(cancellation))
            found.Add(
                new(
                    rows.GetInt64(0),
                    rows.GetString(1),
                    rows.GetString(2),
                    rows.GetString(3),
                    rows.GetFieldValue<DateTimeOffset>(4),
                    rows.GetString(5)
                )
            );
        if (query.Limit < 0)
            found.Reverse();
        return found;
    }

    public ValueTask DisposeAsync() => data.DisposeAsync();

    protected abstract Task<DbConnection> OpenToWrite(CancellationToken cancellation);

    /// <summary>Closes all write connections, because one that was opened to a read-only database stays read-only.</summary>
    protected abstract void Restart();

    /// <summary>Whether the error means that the tables do not exist.</summary>
    protected abstract bool IsMissing(DbException refused);

    /// <summary>Inserts the events that are not stored yet.</summary>
    /// <returns>The number of inserted events.</returns>
    /// <exception cref="UnstorableException">Some events can never be stored.</exception>
    protected abstract Task<int> Insert(
        DbConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    );

    /// <summary>
    /// Aborts the open transaction of a previous consumer that is frozen or partitioned. The database would otherwise keep waiting for
    /// its locks.
    /// </summary>
    protected abstract Task EndOthers(DbConnection connection, CancellationToken cancellation);

    /// <summary>Writes to disk what an earlier process may have left in the page cache only. A server does that by itself.</summary>
    protected virtual Task MakeDurable(DbConnection connection, CancellationToken cancellation) => Task.CompletedTask;

    private async Task<T> Change<T>(Func<DbConnection, Task<T>> work, CancellationToken cancellation)
    {
        try
        {
            await using var connection = await OpenToWrite(cancellation);
            return await work(connection);
        }
        catch (DbException)
        {
            Restart();
            throw;
        }
    }

    protected static async Task<int> Execute(
        DbConnection connection,
        string sql,
        CancellationToken cancellation,
        params (string Name, object Value)[] values
    )
    {
        await using var command = Command(connection, sql, values);
        return await command.ExecuteNonQueryAsync(cancellation);
    }

    private static DbCommand Command(
        DbConnection connection,
        string sql,
        IEnumerable<(string Name, object Value)> values
    )
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in values)
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            command.Parameters.Add(parameter);
        }

        return command;
    }

    private static async Task<Progress> ReadProgress(DbConnection connection, CancellationToken cancellation)
    {
        var positions = new Dictionary<string, long>();
        await using (var command = Command(connection, Positions, []))
        await using (var rows = await command.ExecuteReaderAsync(cancellation))
        {
            while (await rows.ReadAsync(cancellation))
                positions[rows.GetString(0)] = rows.GetInt64(1);
        }

        await using var consumer = Command(connection, Consumer, []);
        await using var row = await consumer.ExecuteReaderAsync(cancellation);
        if (!await row.ReadAsync(cancellation))
            return Stores.Progress.None;
        return new Progress(
            row.GetInt64(0),
            row.GetString(1),
            row.GetInt64(2),
            row.GetInt64(3),
            row.IsDBNull(4) ? null : row.GetFieldValue<DateTimeOffset>(4),
            row.IsDBNull(5) ? null : row.GetDouble(5),
            positions
        );
    }
}
