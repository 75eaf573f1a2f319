namespace Failover.EndToEnd;

/// <summary>After nodes are lost, an operator who follows the messages gets a working formation.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class LostNodeTests
{
    [Fact]
    public async Task A_partition_without_any_copy_starts_empty_on_a_node_of_the_same_name()
    {
        await using var formation = await LocalFormation.Start(
            "--partitions",
            "2",
            "--set",
            "failover.replication.copies=1"
        );
        formation.Kill("app2");
        var advice = await Until(formation, "accept the loss of each", "node", "remove", "app2", "--yes", "--no-wait");
        var force = advice.Split('`')[1].Split(' ')[1..];

        await Until(formation, "start app2, with an empty data directory", force);
        Directory.Delete(Path.Combine(formation.Directory, "app2"), recursive: true);
        await formation.StartNode("app2");
        await StandardFormation.Until(async () => (await formation.Run(force)).ExitCode == 0, "the failover is forced");

        (await formation.Run("export", "--timeout", "30")).Succeeded();
    }

    [Fact]
    public async Task The_last_node_of_a_formation_in_memory_is_exported_without_a_majority()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.replication.durability=memory");
        (await formation.Run("put", "color", "green", "--ttl", "3600")).Succeeded();
        formation.Kill("monitor1");
        formation.Kill("app2");
        var advice = await Until(formation, "keeps its data only in memory", "recover", "app1", "--yes");

        var export = (await formation.Run(advice.Split('`')[1].Split(' ')[1..])).Succeeded();

        Assert.Matches("""{"key":"color","value":"green",.*"expiresAt":""", export.Output);
        Assert.Contains("may lack acknowledged writes", export.Error, StringComparison.Ordinal);
        await Until(formation, "knows no data node app9", "export", "--replica", "app9");
    }

    [Fact]
    public async Task A_removal_that_waits_for_a_paused_failover_says_so()
    {
        await using var formation = await LocalFormation.Start("--nodes", "4");
        (await formation.Run("pause")).Succeeded();
        formation.Kill("app1");

        await Until(formation, "removing app1", "node", "remove", "app1", "--no-wait");

        await Until(formation, "automatic failover is paused", "node", "list");
    }

    [Fact]
    public async Task A_site_that_could_not_accept_writes_gets_no_handover_until_it_can()
    {
        await using var formation = await LocalFormation.Start(
            "--sites",
            "2",
            "--set",
            "failover.replication.min-in-sync=2"
        );
        formation.Kill("b-app2");
        var site = $"{formation.Node("b-app1").Http}/site";
        await StandardFormation.Until(
            async () =>
                (await formation.Http.GetStringAsync(site)).Contains("\"belowMinInSync\":1", StringComparison.Ordinal),
            "site b misses its node"
        );

        var refused = await formation.Run("site", "handover");

        Assert.Contains("site b could not accept writes", refused.Error, StringComparison.Ordinal);
        (await formation.Run("put", "color", "green")).Succeeded();
        await formation.StartNode("b-app2");
        await Until(formation, "site b is active", "site", "handover", "--to", "b");
        (await formation.Run("put", "color", "red")).Succeeded();
    }

    [Fact]
    public async Task A_site_can_be_recovered_once_its_pair_is_dissolved()
    {
        await using var formation = await LocalFormation.Start("--sites", "2");
        (await formation.Run("put", "color", "green")).Succeeded();
        (await formation.Run("down")).Succeeded();
        await formation.StartNode("a-app1");
        await Until(formation, "one of two sites", "recover", "a-app1", "--yes");
        await formation.StopNode("a-app1");
        formation.Configure(
            "failover.site.name=\"\"",
            "failover.site.follow=[]",
            "failover.site.witness=\"\"",
            "failover.site.first=off",
            "failover.site.takeover=manual"
        );
        await formation.StartNode("a-app1");

        await Until(formation, "recovered: a-app1", "recover", "a-app1", "--yes");

        Assert.Equal("green\n", (await formation.Run("get", "color")).Succeeded().Output);
        (await formation.Run("put", "color", "red")).Succeeded();
    }

    [Fact]
    public async Task A_new_node_that_cannot_start_does_not_stay_in_the_local_formation()
    {
        await using var formation = await LocalFormation.Start();

        // HOCON reads this name as no value.
        var add = await formation.Run("node", "add", "null");

        Assert.Contains("null exited during startup", add.Error, StringComparison.Ordinal);
        Assert.Equal(["monitor1", "app1", "app2"], formation.Nodes.Select(node => node.Name));
    }

    /// <summary>Repeats a command until it prints the text, and returns all that it printed.</summary>
    private static async Task<string> Until(LocalFormation formation, string text, params string[] command)
    {
        var printed = "";
        await StandardFormation.Until(
            async () =>
            {
                var run = await formation.Run(command);
                printed = run.Output + run.Error;
                return printed.Contains(text, StringComparison.Ordinal);
            },
            $"{string.Join(' ', command)} prints '{text}'"
        );
        return printed;
    }
}
