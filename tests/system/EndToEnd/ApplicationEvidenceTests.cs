namespace Failover.EndToEnd;

/// <summary>What operators see and may do, with real servers under the handlers in deploy/handlers.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ApplicationEvidenceTests
{
    [InstalledFact(PostgresServers.Package, PostgresServers.Program)]
    public async Task Postgresql_is_left_alone_in_a_pause_and_without_a_majority_and_a_stale_standby_is_not_promoted()
    {
        await using var servers = new PostgresServers();
        await servers.Start();
        var formation = servers.Formation;
        var (primary, standby) = await servers.BothInSync();

        (await formation.Run("pause")).Succeeded();
        await formation.Until(standby, c => c.GetProperty("paused").GetBoolean(), "the standby knows", MaxWait);
        await servers.Stop(standby);
        await servers.Alone();
        await servers.Add(primary, 1);
        await AfterRuns(formation, standby, "standby", runs: 2);
        Assert.False(servers.Runs(standby));

        var (switchover, status) = (await formation.Run("switchover"), await formation.Run("status"));
        Assert.Contains($"the application on {standby} is not in sync", switchover.Error, StringComparison.Ordinal);
        Assert.Contains($"application on {standby}: stopped, not eligible", status.Output, StringComparison.Ordinal);
        (await formation.Run("resume")).Succeeded();
        Assert.Equal((primary, standby), await servers.BothInSync());

        Assert.Contains("is the primary", (await formation.Run("reinit", primary)).Error, StringComparison.Ordinal);
        (await formation.Run("reinit", standby)).Succeeded();
        await Until(() => Task.FromResult(servers.HasFormerData(standby)), "the old data is set aside");
        await Until(async () => await Serves(formation, standby, "sync"), "the copy is in sync");
        await servers.BothInSync();

        await AfterRuns(formation, primary, "primary", runs: 1);
        formation.Kill("monitor1");
        formation.Kill(standby);
        await AfterRuns(formation, primary, "standby", runs: 2);
        await servers.Add(primary, 2);
        Assert.Equal(
            (true, false),
            (await Serves(formation, primary, "read-write"), await Serves(formation, primary, "primary"))
        );
    }

    [InstalledFact(RedisServers.Package, RedisServers.Program)]
    public async Task A_stalled_Redis_replica_stops_being_eligible_but_keeps_its_data_if_the_master_restarts_empty()
    {
        await using var servers = new RedisServers();
        await servers.Start();
        var (primary, standby) = await servers.BothInSync();

        // A paused replica answers reads, but does not apply its master's writes.
        await Redis(standby, "client", "pause", "60000", "write");
        await servers.Alone();
        Assert.NotEqual(0, (await servers.Formation.Run("switchover")).ExitCode);

        await Redis(standby, "client", "unpause");
        await servers.BothInSync();
        Assert.Equal("min-replicas-to-write\n1\n", await Redis(primary, "config", "get", "min-replicas-to-write"));

        await servers.Add(primary, 1);
        await Redis(primary, "wait", "1", "5000");
        await Redis(standby, "client", "pause", "60000", "write");
        await servers.Alone();
        await servers.RestartEmpty(primary);
        await Redis(standby, "client", "unpause");
        await Until(
            async () =>
                (await servers.Formation.Run("status")).Output.Contains(
                    $"the server of {standby} has writes",
                    StringComparison.Ordinal
                ),
            "the empty server is refused"
        );
        Assert.Equal([1], await servers.NumbersAt(standby));

        async Task<string> Redis(string node, params string[] command) =>
            (await CommandLine.Run("redis-cli", ["-p", $"{servers.PortOf(node)}", .. command], MaxWait))
                .Succeeded()
                .Output;
    }

    private static async Task<bool> Serves(LocalFormation formation, string node, string check)
    {
        using var response = await formation.Http.GetAsync($"{formation.Node(node).Http}/{check}");
        return response.IsSuccessStatusCode;
    }

    /// <summary>Waits until the node has completed this many more runs for a role.</summary>
    private static async Task AfterRuns(LocalFormation formation, string node, string role, int runs)
    {
        var target = await Count() + runs;
        await Until(async () => await Count() >= target, $"{node} has run its handler");

        async Task<int> Count() =>
            (await formation.Http.GetStringAsync($"{formation.Node(node).Http}/metrics"))
                .Split('\n')
                .Where(line =>
                    line.StartsWith(
                        $"failover_application_run_duration_seconds_count{{role=\"{role}\"",
                        StringComparison.Ordinal
                    )
                )
                .Sum(line => int.Parse(line.Split(' ')[1], provider: null));
    }
}
