using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.EndToEnd.Members;

/// <summary>Formations of real processes that grow, shrink and lose zones, under clients with sessions.</summary>
[Trait("Tier", "Slow")]
public sealed class MembershipTests
{
    private const int Partitions = 16;
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(90);

    [Fact]
    [Trait("Suite", "Full")]
    public async Task Every_original_node_is_replaced_under_load_and_the_formation_restarts_without_them()
    {
        await using var formation = await Start("--set", "failover.replication.concurrent-moves=1");
        await using var early = new SessionLoad([.. formation.Nodes.Select(n => n.Http)], clients: 2);
        await early.More(100, Long);

        (await formation.Run("node", "add", "app3")).Succeeded();
        (await formation.Run("node", "add", "app4")).Succeeded();
        (await formation.Run("node", "add", "monitor2", "--monitor")).Succeeded();
        Assert.Equal(
            [8, 8, 8, 8, 0, 0],
            (await Members(formation, "app3")).Select(m => m.GetProperty("replicas").GetInt32())
        );
        await using var late = new SessionLoad([.. formation.Nodes.Select(n => n.Http)], clients: 2);
        await early.Stop();

        // The move cannot end while a node that keeps copies is frozen, so the kill is sure to interrupt it.
        formation.Freeze("app4");
        (
            await formation.Run("node", "remove", "app1", "--no-wait", "--endpoint", formation.Node("app2").Http)
        ).Succeeded();
        formation.Kill("app4");
        await late.More(50, Long);
        await formation.StartNode("app4");
        foreach (var node in (string[])["app1", "app2", "monitor1"])
            (await formation.Run("node", "remove", node)).Succeeded();
        await late.More(50, Long);
        await late.Stop();

        (await formation.Run("down")).Succeeded();
        await formation.Up();
        var cluster = await formation.Until("app3", IsGreen, "all is well, with a Monitor", Long);

        Assert.Equal(
            ["app3", "app4", "monitor2"],
            cluster.GetProperty("voters").EnumerateArray().Select(v => v.GetString())
        );
        Assert.Equal(3, cluster.GetProperty("nodes").GetArrayLength());
        Assert.Equal((0, 0), (early.Unanswered, late.Unanswered));
        Assert.Empty(await early.WhatIsBroken(formation.Node("app3").Http));
        Assert.Empty(await late.WhatIsBroken(formation.Node("app4").Http));
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task When_the_zone_with_the_Monitor_falls_silent_every_partition_serves_and_gets_its_copies_back()
    {
        await using var formation = await Start(
            "--nodes",
            "6",
            "--zones",
            "3",
            "--set",
            "failover.replication.rebuild-after=3s"
        );
        string[] lost = ["monitor1", "app3", "app6"];
        await using var load = new SessionLoad(
            [.. formation.Nodes.Where(n => !lost.Contains(n.Name)).Select(n => n.Http)],
            clients: 2
        );
        await load.More(100, Long);

        foreach (var node in lost)
            formation.Freeze(node);
        await formation.Until(
            "app1",
            c => Enumerable.Range(0, Partitions).All(p => c.Serves(p) && IsInBothZones(c.InSync(p))),
            "every partition has a copy in each zone that is left",
            Long
        );
        await load.More(100, Long);
        await load.Stop();

        Assert.Equal(0, load.Unanswered);
        Assert.Empty(await load.WhatIsBroken(formation.Node("app1").Http));

        static bool IsInBothZones(string[] nodes) =>
            nodes.Length == 2 && nodes.Any(n => n is "app1" or "app4") && nodes.Any(n => n is "app2" or "app5");
    }

    [Fact]
    public async Task A_dead_monitor_is_replaced_and_removals_that_would_cost_data_or_the_majority_are_refused()
    {
        await using var formation = await LocalFormation.Start();
        (await formation.Run("put", "color", "green")).Succeeded();
        Assert.Contains(
            "only live node with the monitor role",
            await Refusal("remove", "monitor1"),
            StringComparison.Ordinal
        );
        Assert.Contains("--yes", await Refusal("remove", "app2"), StringComparison.Ordinal);
        Assert.Contains("there is no node app9", await Refusal("remove", "app9"), StringComparison.Ordinal);

        formation.Kill("monitor1");
        await formation.Until("app1", c => !IsGreen(c), "the death is noticed", Long);
        Assert.Contains("no majority", await Refusal("remove", "app2", "--yes"), StringComparison.Ordinal);
        (await formation.Run("node", "replace", "monitor1", "monitor2")).Succeeded();
        (await formation.Run("node", "replace", "monitor1", "monitor2")).Succeeded();

        var cluster = await formation.Until("app1", IsGreen, "all is well again", Long);
        Assert.Equal("monitor2", cluster.GetProperty("monitor").GetString());
        Assert.Equal("green", (await formation.Run("get", "color")).Output.Trim());

        async Task<string> Refusal(params string[] command)
        {
            var result = await formation.Run(["node", .. command]);
            Assert.Equal(1, result.ExitCode);
            return result.Error;
        }
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_new_machine_needs_only_its_name_a_members_address_and_the_secret()
    {
        const string Secret = "failover.secret=0123456789abcdef";
        await using var formation = await LocalFormation.Start("--set", Secret);
        (await formation.Run("put", "color", "green")).Succeeded();
        var (entry, cluster) = (formation.Node("app1").Http, (await formation.ClusterFrom("app1"))!.Value);
        var address = cluster.GetProperty("nodes")[1].GetProperty("address").GetString()!.Split('@')[1];

        await using var node = LoneNode.With("failover.node=app3", $"failover.join={address}", Secret);
        var waiting = await formation.Until(
            "app1",
            c => c.GetProperty("nodes").GetArrayLength() == 4,
            "app3 is seen",
            Long
        );
        Assert.Equal(["app1", "app2"], waiting.InSync());
        (await CommandLine.Run("node", "add", "app3", "--endpoint", entry)).Succeeded();

        await formation.Until("app1", c => c.InSync().Length == 3, "app3 is in sync", Long);
        Assert.Contains(
            "green",
            await formation.Http.GetStringAsync($"{entry}/state?replica=app3"),
            StringComparison.Ordinal
        );
        (await CommandLine.Run("node", "remove", "app3", "--endpoint", entry)).Succeeded();
        Assert.Equal(0, await node.Exited());
        await formation.Until(
            "app1",
            c => IsGreen(c) && c.GetProperty("nodes").GetArrayLength() == 3,
            "app3 is forgotten",
            Long
        );
    }

    [Fact]
    public async Task A_recovery_keeps_the_survivors_data_raises_the_tokens_and_shuts_the_former_members_out()
    {
        await using var formation = await LocalFormation.Start("--partitions", "2");
        (await formation.Run("put", "color", "green")).Succeeded();
        var survivor = formation.Node("app2").Http;
        Assert.Contains("no recovery is needed", (await Recover("--yes")).Error, StringComparison.Ordinal);

        // The survivor misses an epoch and a write.
        await formation.StopNode("app2");
        (await formation.Run("put", "missed", "1")).Succeeded();
        var before = await formation.Until("app1", c => c.Serves(0) && c.Serves(1), "app1 leads", Long);
        formation.Kill("app1");
        formation.Kill("monitor1");
        await formation.StartNode("app2");

        var unconfirmed = await Recover();
        Assert.Equal(1, unconfirmed.ExitCode);
        Assert.Contains("LOST", unconfirmed.Output, StringComparison.Ordinal);
        (await Recover("--yes")).Succeeded();

        await formation.StartNode("app1");
        await formation.StartNode("monitor1");
        await formation.Until(
            "app1",
            c => c.ToString().Contains("is not formation", StringComparison.Ordinal),
            "app1 is refused",
            Long
        );
        var after = await formation.Until("app2", c => c.Serves(0), "app2 serves", Long);
        Assert.Equal(["app2"], after.InSync());
        Assert.Equal(1, after.GetProperty("nodes").GetArrayLength());
        Assert.All([0, 1], p => Assert.True(after.Epoch(p) > before.Epoch(p) + 1_000));
        Assert.Equal("green", (await CommandLine.Run("get", "color", "--endpoint", survivor)).Output.Trim());

        Task<CommandResult> Recover(params string[] options) =>
            CommandLine.Run(["recover", "--endpoint", survivor, .. options]);
    }

    private static Task<LocalFormation> Start(params string[] options) =>
        LocalFormation.Start(["--partitions", $"{Partitions}", "--set", "failover.replication.copies=2", .. options]);

    private static async Task<JsonElement[]> Members(LocalFormation formation, string node) =>
        [
            .. (await formation.Http.GetFromJsonAsync<JsonElement>($"{formation.Node(node).Http}/nodes"))
                .GetProperty("nodes")
                .EnumerateArray(),
        ];

    /// <summary>Checks the conditions under which the dashboard shows no finding.</summary>
    private static bool IsGreen(JsonElement cluster) =>
        cluster.AllAreMembers()
        && cluster.Problems() is []
        && cluster.GetProperty("alarms").GetArrayLength() == 0
        && cluster.GetProperty("monitor").GetString() is not null
        && cluster.GetProperty("partitions").EnumerateArray().All(p => p.GetProperty("serving").GetBoolean())
        && cluster
            .GetProperty("nodes")
            .EnumerateArray()
            .All(n => n.GetProperty("reachability").GetString() == "reachable");
}
