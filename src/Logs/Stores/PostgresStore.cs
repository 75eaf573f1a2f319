using System.Data.Common;
using Npgsql;

namespace Failover.Logs.Stores;

/// <summary>A PostgreSQL store, for nodes on several machines.</summary>
/// <param name="connection">Npgsql's connection string.</param>
internal sealed class PostgresStore(string connection) : Store(Open(connection, null))
{
    private const string ApplicationName = "failover-logs-consumer";

    private readonly NpgsqlDataSource _writer = Open(connection, ApplicationName);

    protected override string Counter => "bigint generated always as identity primary key";

    protected override async Task<DbConnection> OpenToWrite(CancellationToken cancellation) =>
        await _writer.OpenConnectionAsync(cancellation);

    protected override void Restart() => _writer.Clear();

    protected override bool IsMissing(DbException refused) => refused.SqlState == PostgresErrorCodes.UndefinedTable;

    protected override async Task<int> Insert(
        DbConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    )
    {
        var refused = new List<Refused>();
        var stored = await Insert((NpgsqlConnection)connection, events, refused, cancellation);
        return refused.Count == 0 ? stored : throw new UnstorableException(refused);
    }

    /// <summary>Bisects a rejected batch to isolate the offending events.</summary>
    private async Task<int> Insert(
        NpgsqlConnection connection,
        IReadOnlyList<LogEvent> events,
        List<Refused> refused,
        CancellationToken cancellation
    )
    {
        await Execute(connection, "savepoint copy", cancellation);
        try
        {
            return await CopyNew(connection, events, cancellation);
        }
        catch (PostgresException refusal) when (IsAboutContent(refusal))
        {
            await Execute(connection, "rollback to copy", cancellation);
            if (events is [var one])
            {
                refused.Add(new(refusal.MessageText, one));
                return 0;
            }

            var half = events.Count / 2;
            return await Insert(connection, [.. events.Take(half)], refused, cancellation)
                + await Insert(connection, [.. events.Skip(half)], refused, cancellation);
        }
    }

    /// <summary>SQLSTATE classes 22 (data exception, such as a character that the encoding lacks) and 54 (limit exceeded).</summary>
    private static bool IsAboutContent(PostgresException refusal) =>
        refusal.SqlState.StartsWith("22", StringComparison.Ordinal)
        || refusal.SqlState.StartsWith("54", StringComparison.Ordinal);

    private async Task<int> CopyNew(
        NpgsqlConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    )
    {
        try
        {
            return await Copy(connection, events, cancellation);
        }
        catch (PostgresException again) when (again.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            await Execute(connection, "rollback to copy", cancellation);
            return await Copy(connection, await New(connection, events, cancellation), cancellation);
        }
    }

    /// <summary>COPY takes half the time of an INSERT, but fails if an event is already stored.</summary>
    private async Task<int> Copy(
        NpgsqlConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    )
    {
        // COPY may set an identity column, and needs no privilege on its sequence.
        var number = await FirstNumber(connection, cancellation);
        var columns = $"{(number is null ? "" : "number, ")}message_id, level, source, timestamp, message";
        await using var rows = await connection.BeginBinaryImportAsync(
            $"copy log_events ({columns}) from stdin (format binary)",
            cancellation
        );
        foreach (var one in events)
        {
            await rows.StartRowAsync(cancellation);
            if (number++ is { } next)
                await rows.WriteAsync(next, cancellation);
            await rows.WriteAsync(one.Id!, cancellation);
            await rows.WriteAsync(one.Level, cancellation);
            await rows.WriteAsync(one.Source, cancellation);
            await rows.WriteAsync(one.Timestamp!.Value, cancellation);
            await rows.WriteAsync(one.Message, cancellation);
        }

        return (int)await rows.CompleteAsync(cancellation);
    }

    /// <returns>Null if the sequence assigns the numbers.</returns>
    private async Task<long?> FirstNumber(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (MinNumber() is not (> 0 and var min))
            return null;
        await using var command = new NpgsqlCommand("select coalesce(max(number), 0) + 1 from log_events", connection);
        return Math.Max(min, (long)(await command.ExecuteScalarAsync(cancellation))!);
    }

    private static async Task<LogEvent[]> New(
        NpgsqlConnection connection,
        IReadOnlyList<LogEvent> events,
        CancellationToken cancellation
    )
    {
        await using var command = new NpgsqlCommand(
            "select coalesce(array_agg(message_id), '{}') from log_events where message_id = any($1)",
            connection
        );
        command.Parameters.Add(new NpgsqlParameter<string[]> { TypedValue = [.. events.Select(one => one.Id!)] });
        var known = (string[])(await command.ExecuteScalarAsync(cancellation))!;
        return [.. events.DistinctBy(one => one.Id).ExceptBy(known, one => one.Id)];
    }

    protected override Task EndOthers(DbConnection connection, CancellationToken cancellation) =>
        Execute(
            connection,
            $"""
            select pg_terminate_backend(pid) from pg_stat_activity
            where application_name = '{ApplicationName}' and datname = current_database() and pid <> pg_backend_pid()
                and pg_has_role(current_user, usesysid, 'member')
            """,
            cancellation
        );

    /// <summary>With several hosts, connects to whichever currently accepts writes.</summary>
    private static NpgsqlDataSource Open(string connection, string? name)
    {
        var builder = new NpgsqlDataSourceBuilder(connection);
        var settings = builder.ConnectionStringBuilder;
        settings.ApplicationName = name ?? settings.ApplicationName;
        if (settings.Host?.Contains(',', StringComparison.Ordinal) != true)
            return builder.Build();
        // Clear the user's value: it is set below, and Npgsql does not allow both.
        settings.TargetSessionAttributes = null;
        settings.HostRecheckSeconds = 1;
        return builder.BuildMultiHost().WithTargetSession(TargetSessionAttributes.ReadWrite);
    }
}
