using Failover.EndToEnd.Queues;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class SitesTests
{
    [Fact]
    public async Task A_site_takes_over_from_a_lost_one_which_follows_when_it_returns_and_gets_the_role_back()
    {
        await using var formation = await LocalFormation.Start(
            "--sites",
            "2",
            "--nodes",
            "1",
            "--set",
            "failover.site.takeover-after=3s"
        );
        (await formation.Run("put", "color", "green")).Succeeded();
        using (var writer = await Collections.Connect(formation, "a-app1"))
            Collections.Fill(writer);
        var collections = await Collections.Describe(formation, "a-app1");
        await formation.Until("b-app1", c => SiteOf(c) is ("a", 0), "site b holds everything", MaxWait);

        foreach (var node in formation.Nodes.Where(n => n.Name.StartsWith("a-", StringComparison.Ordinal)))
            formation.Kill(node.Name);
        (await formation.Run("put", "color", "red", "--timeout", "60")).Succeeded();
        Assert.Contains("red", await formation.StateOf("b-app1"), StringComparison.Ordinal);
        Assert.Equal(collections, await Collections.Describe(formation, "b-app1"));

        await formation.StartNode("a-monitor1");
        await formation.StartNode("a-app1");
        await formation.Until("a-app1", c => SiteOf(c) is ("b", 0), "site a follows", MaxWait);
        (await formation.Run("site", "handover", "--to", "a", "--timeout", "30")).Succeeded();

        Assert.Equal("red", (await formation.Run("get", "color")).Succeeded().Output.Trim());
        await formation.Until("b-app1", c => SiteOf(c) is ("a", 0), "site b follows again", MaxWait);
    }

    /// <summary>The site that the asked node's site follows, and by how many entries it is behind.</summary>
    private static (string? Following, long? Lag) SiteOf(System.Text.Json.JsonElement cluster)
    {
        var site = cluster.GetProperty("site");
        var lag = site.GetProperty("lag");
        return (
            site.GetProperty("following").GetString(),
            lag.ValueKind == System.Text.Json.JsonValueKind.Null ? null : lag.GetInt64()
        );
    }
}
