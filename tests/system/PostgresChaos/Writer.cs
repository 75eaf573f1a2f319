using Npgsql;

namespace Failover.PostgresChaos;

/// <summary>A client that keeps writing to one server, whatever its role.</summary>
/// <remarks>
/// It never gives up on a commit: a former primary that releases a waiting commit is the fault to find, and cancelling the wait would
/// make PostgreSQL report success.
/// </remarks>
internal sealed class Writer(Machine machine, Ledger ledger)
{
    private const string Insert =
        "insert into commits values ($1) returning ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>After <paramref name="stop"/>, it ends once the server responds or exits.</summary>
    public async Task Run(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using var connection = machine.NewConnection();
                await connection.OpenAsync(CancellationToken.None);
                while (!stop.IsCancellationRequested)
                {
                    await Write(connection);
                    await Task.Delay(Pause, CancellationToken.None);
                }
            }
            catch (Exception failed) when (failed is NpgsqlException or TimeoutException)
            {
                await Task.Delay(ReconnectDelay, CancellationToken.None);
            }
        }
    }

    private async Task Write(NpgsqlConnection connection)
    {
        var attempt = ledger.Begin();
        try
        {
            await using var insert = new NpgsqlCommand(Insert, connection) { CommandTimeout = 0 };
            insert.Parameters.AddWithValue(attempt.Id);
            await using var rows = await insert.ExecuteReaderAsync();
            await rows.ReadAsync();
            var timeline = rows.GetInt32(0);
            // The row precedes the commit. This reads on to the end of the transaction, and throws if that fails.
            await rows.NextResultAsync();
            ledger.Acknowledge(attempt, machine.Name, timeline);
        }
        catch (PostgresException standby) when (standby.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction)
        {
            // The session stays open, so that it writes as soon as its server is promoted.
        }
    }
}
