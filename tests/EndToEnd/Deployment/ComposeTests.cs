using System.Text.Json.Nodes;

namespace Failover.EndToEnd.Deployment;

/// <summary>compose.yaml, as Compose itself resolves it.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class ComposeTests
{
    [DeploymentFact]
    public async Task Nodes_restart_after_a_reboot_and_share_an_image_that_is_built_once_and_never_pulled()
    {
        var resolved = await DeploymentTools.Try(
            "docker-compose -f deploy/containers/compose.yaml config --format json"
        );

        var nodes = JsonNode.Parse(resolved.Succeeded().Output)!["services"]!.AsObject().Select(s => s.Value!).ToList();

        Assert.Equal(["unless-stopped", "unless-stopped", "unless-stopped"], nodes.Select(n => (string?)n["restart"]));
        Assert.Single(nodes.DistinctBy(node => (string?)node["image"]));
        Assert.Single(nodes, node => node["build"] is not null);
        Assert.All(nodes.Where(node => node["build"] is null), node =>
            Assert.Equal("never", (string?)node["pull_policy"])
        );
    }
}
