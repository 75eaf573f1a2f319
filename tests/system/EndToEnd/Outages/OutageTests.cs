using System.Diagnostics;
using System.Net;
using Failover.Testing;

namespace Failover.EndToEnd.Outages;

/// <summary>Every node reports in time that requests fail, and why.</summary>
[Trait("Tier", "Slow")]
public sealed class OutageTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_failover_is_no_outage_and_the_loss_of_the_last_copy_names_its_node()
    {
        await using var formation = await LocalFormation.Start();
        var (first, second) = await formation.Roles();
        var logged = formation.LogOf(Entry).Length;

        formation.Freeze(first);
        Assert.Equal(HttpStatusCode.Created, await formation.Put("k", "v"));
        Assert.DoesNotContain("Requests fail", formation.LogOf(Entry)[logged..], StringComparison.Ordinal);

        formation.Kill(second);
        await InTime(formation, "no-majority", Entry);
        var advice = $"start {second}, the only node with every acknowledged write";
        await formation.Explains("no-majority", advice, Entry);

        formation.Kill(first);
        await formation.StartNode(first);
        await formation.Explains("no-primary", $"the primary {second} is unreachable; {advice}", Entry, first);

        await formation.StartNode(second);
        await formation.Roles();
    }

    [Fact]
    public async Task Too_few_replicas_in_sync_fail_health_while_reads_go_on()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.replication.min-in-sync=2");
        var (primary, standby) = await formation.Roles();

        formation.Freeze(standby);

        await InTime(formation, "min-in-sync", Entry, primary);
        await formation.Explains("min-in-sync", $"min-in-sync requires more; start {standby}", Entry, primary);
        Assert.Equal(200, (await formation.Get(primary, "/read-only")).Status);
    }

    [StraceTheory]
    [InlineData("fdatasync")]
    public async Task A_hung_disk_is_reported_before_the_failover(string call)
    {
        await using var formation = await LocalFormation.Start(
            "--set",
            "failover.heartbeat.hung-after=15s",
            "--set",
            "failover.http.request-timeout=14s"
        );
        var (primary, standby) = await formation.Roles();
        // Otherwise the monitor starts a switchover after two seconds, and the outage gets another cause.
        (await formation.Run("pause")).Succeeded();
        Task<HttpStatusCode> write;

        await using (await FailingCall.Begin(formation.Node(primary).Pid!.Value, call, "delay_enter=60s"))
        {
            write = formation.Put("k", "v");
            await InTime(formation, "stalled", Entry, standby, primary);
            await formation.Explains(
                "stalled",
                $"writes are not committing on the primary {primary} (its disk is not responding)",
                Entry
            );
        }

        Assert.Equal(HttpStatusCode.Created, await write);
        (await formation.Run("resume")).Succeeded();
        await formation.Roles();
    }

    /// <summary>Each of two nodes dials the other. The relay cuts the connections that one node has accepted.</summary>
    [Theory]
    [InlineData(Entry, Entry)]
    [InlineData("app1", "app2")]
    [Trait("Suite", "Full")]
    public async Task A_cut_data_connection_is_reported_although_heartbeats_arrive(string relayed, string reporter)
    {
        await using var formation = await LocalFormation.Start(
            "--set",
            "akka.cluster.failure-detector.acceptable-heartbeat-pause=20s"
        );
        await formation.Roles();
        var entry = (await formation.ClusterFrom(Entry))!
            .Value.List("nodes")
            .Single(n => n.GetProperty("node").ValueEquals(relayed));
        var (announced, hidden) = (new Uri(entry.GetProperty("address").GetString()!).Port, FreePort.Take());
        await formation.StopNode(relayed);
        using var relay = new Relay(announced, hidden);
        formation.Configure([
            .. formation.Settings,
            $"akka.remote.dot-netty.tcp.port={hidden}",
            $"akka.remote.dot-netty.tcp.public-port={announced}",
        ]);
        await formation.StartNode(relayed);
        var (primary, standby) = await formation.Roles();
        if (primary == reporter)
        {
            (await formation.Run("switchover", "--to", standby)).Succeeded();
            primary = standby;
            await formation.Roles();
        }

        Assert.Equal(HttpStatusCode.Created, await formation.Put("k", "v"));
        var reads = await CountedReads();

        relay.Cut();

        await InTime(formation, "no-reply", reporter);
        await formation.Explains(
            "no-reply",
            $"{primary} sends heartbeats but is not responding to reads from {reporter}",
            reporter
        );
        Assert.Equal(503, (await formation.Get(reporter, "/readiness")).Status);
        Assert.Equal(200, (await formation.Get(primary, "/health")).Status);
        relay.Restore();
        await formation.Roles();
        Assert.Equal(reads, await CountedReads());

        async Task<string?> CountedReads() =>
            Array.Find(await formation.Metrics(primary), line =>
                line.StartsWith("failover_read_duration_seconds_count", StringComparison.Ordinal)
            );
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_full_store_is_reported_on_every_node_and_passes_the_probes()
    {
        await using var formation = await LocalFormation.Start();
        var (_, small) = await formation.Roles();
        await formation.StopNode(small);
        string[] start =
        [
            "DOTNET_GCHeapHardLimit=0x8000000",
            formation.Command,
            "start",
            small,
            "--dir",
            formation.Directory,
        ];
        (await CommandLine.Run("env", start, MaxWait)).Succeeded();
        await formation.Roles();
        (await formation.Run("switchover", "--to", small)).Succeeded();

        for (var i = 0; await formation.Put($"k{i}", new string('x', 1_000_000)) == HttpStatusCode.Created; i++)
            Assert.InRange(i, 0, 100);

        await InTime(formation, "full", Entry, "app1", "app2");
        await formation.Explains("full", $"the store is full on {small}", Entry, "app1", "app2");
        foreach (var path in (string[])["/readiness", "/liveness", "/primary", "/read-only"])
            Assert.Equal(200, (await formation.Get(small, path)).Status);
        (await formation.Run("delete", "k0")).Succeeded();
        await formation.Roles();
    }

    private async Task InTime(LocalFormation formation, string cause, params string[] nodes)
    {
        var watch = Stopwatch.StartNew();
        await formation.UntilOutage(cause, nodes);
        output.WriteLine($"{cause} reported after {watch.ElapsedMilliseconds} ms");
        Assert.InRange(watch.ElapsedMilliseconds, 0, 2000);
    }
}
