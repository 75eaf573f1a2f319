using System.Diagnostics;
using System.Text.Json;
using Npgsql;

namespace Failover.PostgresChaos;

/// <summary>Waits for the states that must follow a fault, and changes nothing.</summary>
/// <remarks>Each wait throws a <see cref="TimeoutException"/> with what was last wrong.</remarks>
internal sealed class Inspector(Deployment deployment, Ledger ledger, CancellationToken interrupted)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Longer than the intervals of the handler and the health check, which may not have noticed a brief fault yet.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(2);

    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <param name="check">Returns what is wrong, or null.</param>
    /// <param name="lasting">How long the check must keep passing.</param>
    public async Task Until(Func<Task<string?>> check, TimeSpan lasting = default)
    {
        var (waiting, passing) = (Stopwatch.StartNew(), new Stopwatch());
        while (true)
        {
            if (await Try(check) is { } wrong)
            {
                passing.Reset();
                if (waiting.Elapsed > Timeout)
                    throw new TimeoutException($"after {Timeout.TotalSeconds:0} s, {wrong}");
            }
            else if (passing.Elapsed >= lasting)
                return;
            else
                passing.Start();
            await Task.Delay(PollInterval, interrupted);
        }
    }

    /// <summary>Waits until one of the servers acknowledges a commit that starts after this call.</summary>
    public Task AwaitCommit(params IReadOnlyList<Machine> servers)
    {
        var now = ledger.Begin();
        var wrong = $"no commit is acknowledged by {string.Join(" or ", servers.Select(server => server.Name))}";
        return Until(() => Task.FromResult(servers.Any(s => ledger.HasAcknowledgedAfter(s.Name, now)) ? null : wrong));
    }

    /// <summary>Waits until the database serves, and the nodes, the handler's list and PostgreSQL agree that all three are in sync.</summary>
    /// <returns>The primary.</returns>
    public async Task<Machine> AwaitRecovery()
    {
        await AwaitCommit(deployment.Machines);
        var primary = deployment.Machines[0];
        await Until(Check, SettlingTime);
        await AwaitCommit(primary);
        return primary;

        async Task<string?> Check()
        {
            var listed = await Listed();
            if (listed.Length != 3)
                return $"application-in-sync lists [{string.Join(' ', listed)}]";
            primary = deployment.Machines.Single(machine => machine.Name == listed[0]);
            foreach (var machine in deployment.Machines)
            {
                if (await deployment.Formation.ClusterFrom(machine.Name) is not { } cluster)
                    return $"the node {machine.Name} does not respond";
                if (cluster.Problems() is [var problem, ..])
                    return $"{machine.Name} reports: {problem}";
                if (cluster.Primary() != primary.Name || cluster.InSync().Length != 3)
                    return $"the primary server is {primary.Name}, but {machine.Name} reports {cluster.GetProperty("partitions")}";
            }

            var standbys = await primary.Query<long>(
                "select count(*) from pg_stat_replication where state = 'streaming' and sync_state in ('sync', 'quorum')"
            );
            return standbys == 2 ? null : $"{primary.Name} has {standbys} synchronous standbys";
        }
    }

    /// <summary>Waits until every server has every commit acknowledged so far. A standby replays them a moment after it has stored them.</summary>
    public Task AwaitNoLoss()
    {
        var acknowledged = ledger.Acknowledged;
        return Until(async () =>
        {
            foreach (var machine in deployment.Machines)
            {
                var missing = await machine.Query<string>(
                    "select count(*) || ' acknowledged commits, from ' || min(id) || ' to ' || max(id) "
                        + "from (select unnest($1) as id except select id from commits) as missing",
                    acknowledged
                );
                if (missing is not null)
                    return $"{machine.Name} lacks {missing}";
            }

            return null;
        });
    }

    /// <returns>The servers in <c>application-in-sync</c>, the primary first.</returns>
    private async Task<string[]> Listed()
    {
        var formation = deployment.Formation;
        using var response = await formation.Http.GetAsync(
            $"{formation.Nodes[0].Http}/kv-store/v1/kv/application-in-sync"
        );
        using var entry = JsonDocument.Parse(await response.Content.ReadAsStreamAsync());
        return entry.RootElement.TryGetProperty("value", out var value) ? value.ToString().Split(' ')[1..] : [];
    }

    private static async Task<string?> Try(Func<Task<string?>> check)
    {
        try
        {
            return await check();
        }
        catch (Exception failed)
            when (failed is NpgsqlException or HttpRequestException or TaskCanceledException or JsonException)
        {
            return $"a query fails: {failed.Message}";
        }
    }
}
