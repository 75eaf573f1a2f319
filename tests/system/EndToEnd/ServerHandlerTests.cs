namespace Failover.EndToEnd;

/// <summary>The handlers in deploy/handlers, with real servers.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ServerHandlerTests
{
    [InstalledFact(RedisServers.Package, RedisServers.Program)]
    public Task Redis_takes_writes_on_the_other_node_when_its_master_is_killed_with_its_node() =>
        Survives_a_kill(new RedisServers());

    [InstalledFact(PostgresServers.Package, PostgresServers.Program)]
    public Task Postgresql_keeps_every_commit_and_a_killed_primary_or_standby_comes_back_without_a_copy() =>
        Survives_a_kill(new PostgresServers());

    [InstalledFact(PostgresServers.Package, PostgresServers.Program)]
    public async Task Postgresql_has_one_writer_and_needs_no_copy_through_kills_and_stalls_at_10_MB_per_second()
    {
        await using var servers = new PostgresServers(bytesPerWrite: 100_000);
        await servers.Start();

        var run = await ServerFailovers.Run(servers, rounds: 2, perSecond: 100);

        Assert.Equal(0, run.Lost);
        Assert.Equal(run.Failovers, run.WriterChanges);
        Assert.True(servers.Copies == 0, servers.Logs);
    }

    [InstalledFact(PostgresServers.Package, PostgresServers.Program)]
    public async Task A_Postgresql_primary_whose_crash_recovery_fails_comes_back_with_a_full_copy()
    {
        await using var servers = new PostgresServers();
        await servers.Start();
        var (first, second) = await servers.BothInSync();
        await servers.Add(first, 1);
        servers.Kill(first);
        await Until(() => Takes(servers, second, 2), "the next primary takes writes");

        servers.LoseWal(first);
        await servers.BringBack(first);

        await Until(async () => (await servers.NumbersAt(first)).Count == 2, "the standby has all");
        Assert.True(servers.Copies == 1, servers.Logs);
    }

    /// <summary>A server that exits after <c>pg_rewind</c> is stopped before the full copy.</summary>
    [InstalledFact(PostgresServers.Package, PostgresServers.Program)]
    public async Task Stopping_a_Postgresql_that_has_already_exited_succeeds()
    {
        const string script = """
            cd "$(mktemp -d)"
            trap 'rm -r "$PWD"' EXIT
            cp -r "$0/deploy/handlers" .
            echo "data=$PWD/data" >>handlers/postgresql/handler.conf
            FAILOVER_NODE=app1 sh -ec '. handlers/postgresql/postgresql.sh; stop' handlers/postgresql/rejoin
            """;

        var stopped = await CommandLine.Run("sh", ["-ec", script, AppContext.BaseDirectory], MaxWait);

        Assert.True(stopped.ExitCode == 0, stopped.Error);
    }

    /// <summary>A script that waits on a pipe stands in for <c>rejoin</c>.</summary>
    [Fact]
    public async Task No_second_rejoin_starts_while_one_is_waiting()
    {
        const string script = """
            cd "$(mktemp -d)"
            trap 'rm -r "$PWD"' EXIT
            cp -r "$0/deploy/handlers" .
            mkfifo release
            exec 3<>release
            echo "data=$PWD/data socket=$PWD" >>handlers/postgresql/handler.conf
            echo 'echo started; read -r _ <&3' >handlers/postgresql/rejoin
            export FAILOVER_NODE=app1 FAILOVER_ACTION=follow FAILOVER_ELIGIBLE=app2 FAILOVER_OTHERS=
            for _ in 1 2 3; do handlers/postgresql/become-standby >/dev/null; done
            printf '\n\n\n' >&3
            flock data.lock cat data.log
            """;

        var run = await CommandLine.Run("sh", ["-ec", script, AppContext.BaseDirectory], MaxWait);

        Assert.Equal("started\n", run.Succeeded().Output);
    }

    /// <summary>A script stands in for redis-cli.</summary>
    [Theory]
    [InlineData("6.0.16", "7.0.15", "redis-cli 6.0.16 is too old: the handler needs 6.2 or newer\n")]
    [InlineData("7.0.15", "5.0.7", "redis-server 5.0.7 is too old: the handler needs 6.2 or newer\n")]
    [InlineData("10.0.1", "6.2.0", "")]
    public async Task A_Redis_before_6_2_is_unhealthy_and_is_named(string client, string server, string said)
    {
        var script = $"""
            bin=$(mktemp -d)
            trap 'rm -r "$bin"' EXIT
            echo 'case $1 in --version) echo redis-cli {client} ;; *) echo redis_version:{server} ;; esac' >"$bin/redis-cli"
            chmod +x "$bin/redis-cli"
            PATH=$bin:$PATH FAILOVER_NODE=app1 deploy/handlers/redis/health
            """;

        var health = await CommandLine.Run("sh", ["-c", script], MaxWait);

        Assert.Equal((said, said is "" ? 0 : 1), (health.Output, health.ExitCode));
    }

    /// <summary>A script stands in for redis-cli.</summary>
    [Fact]
    public async Task A_Redis_with_data_of_its_own_in_another_database_is_not_made_a_replica()
    {
        const string script = """
            bin=$(mktemp -d)
            trap 'rm -r "$bin"' EXIT
            echo 'case $6$7 in role) echo slave ;; dbsize) echo 0 ;; infokeyspace) echo db3:keys=1 ;; *) echo master_replid:$3 ;; esac' >"$bin/redis-cli"
            chmod +x "$bin"/*
            export FAILOVER_NODE=app1 FAILOVER_OTHERS=app2=127.0.0.2 FAILOVER_ACTION=observe FAILOVER_ELIGIBLE=
            PATH=$bin:$PATH deploy/handlers/redis/become-primary
            """;

        var run = await CommandLine.Run("sh", ["-c", script], MaxWait);

        Assert.StartsWith("the server of app2 has data of its own", run.Output, StringComparison.Ordinal);
    }

    private static async Task Survives_a_kill(HandledServers servers)
    {
        await using var _ = servers;
        await servers.Start();
        var (first, second) = await servers.BothInSync();
        for (var number = 1; number <= 100; number++)
            await servers.Add(first, number);
        // Redis answers before its replica has it.
        await Until(async () => (await servers.NumbersAt(second)).Count == 100, "the standby has all");
        await Assert.ThrowsAsync<IOException>(() => servers.Add(second, 0));

        servers.Kill(first);
        await Until(() => Takes(servers, second, 101), "the next primary takes writes");

        await servers.BringBack(first);
        Assert.Equal((second, first), await servers.BothInSync());
        await Assert.ThrowsAsync<IOException>(() => servers.Add(first, 0));

        servers.Kill(first);
        await servers.Alone();
        // Redis rejects writes until it has stopped counting on the replica, which follows the change of the set.
        await Until(() => Takes(servers, second, 102), "the primary continues alone");
        await servers.BringBack(first);
        Assert.Equal((second, first), await servers.BothInSync());

        // A standby is in sync when it has everything on disk. It shows that to readers a moment later.
        await Until(async () => (await servers.NumbersAt(first)).Count >= 102, "the standby has all again");
        Assert.Equal(Enumerable.Range(1, 102), (await servers.NumbersAt(first)).Order());
        Assert.True(servers.Copies == 0, servers.Logs);
    }

    private static async Task<bool> Takes(HandledServers servers, string node, int number)
    {
        try
        {
            await servers.Add(node, number);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
