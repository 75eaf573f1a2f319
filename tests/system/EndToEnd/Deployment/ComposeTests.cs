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
        var services = await Services();
        var nodes = services.Where(service => service.Key != "init").Select(service => service.Value!).ToList();

        Assert.Equal(["unless-stopped", "unless-stopped", "unless-stopped"], nodes.Select(n => (string?)n["restart"]));
        Assert.Single(services.DistinctBy(service => (string?)service.Value!["image"]));
        Assert.Single(services, service => service.Value!["build"] is not null);
        Assert.All(nodes, node => Assert.Equal("never", (string?)node["pull_policy"]));
        Assert.All(nodes, node => Assert.Equal(["init"], node["depends_on"]!.AsObject().Select(other => other.Key)));
    }

    /// <summary>Directories stand in for the volumes.</summary>
    [DeploymentFact]
    public async Task Each_node_gets_its_own_credentials_which_a_second_start_keeps()
    {
        var services = await Services();
        using var root = new TemporaryDirectory();
        var mounts = Mounts(services["init"]!).ToDictionary(mount => mount.Volume, mount => root.Path + mount.Target);
        foreach (var directory in mounts.Values)
            Directory.CreateDirectory(directory);
        var script =
            $"failover() {{ '{CommandLine.Executable}' \"$@\"; }}\n"
            + ((string)services["init"]!["entrypoint"]![2]!).Replace(
                " /credentials",
                $" {root.Path}/credentials",
                StringComparison.Ordinal
            );

        (await DeploymentTools.Try(script)).Succeeded();
        var tokens = await File.ReadAllTextAsync($"{mounts["credentials"]}/tokens");
        (await DeploymentTools.Try(script)).Succeeded();

        foreach (var (name, node) in services.Where(service => service.Key != "init"))
        {
            var directory = mounts[Mounts(node!).Single(mount => mount.Target == "/etc/failover").Volume];
            Assert.Equal(tokens, await File.ReadAllTextAsync($"{directory}/tokens"));
            Assert.Equal(
                $"FAILOVER_NODE={name}\nFAILOVER_ADDRESS={node!["environment"]!["FAILOVER_ADDRESS"]}\n",
                await File.ReadAllTextAsync($"{directory}/environment")
            );
        }
    }

    private static IEnumerable<(string Volume, string Target)> Mounts(JsonNode service) =>
        service["volumes"]!.AsArray().Select(mount => ((string)mount!["source"]!, (string)mount["target"]!));

    private static async Task<JsonObject> Services()
    {
        var resolved = await DeploymentTools.Try(
            "docker-compose -f deploy/containers/compose.yaml config --format json"
        );
        return JsonNode.Parse(resolved.Succeeded().Output)!["services"]!.AsObject();
    }
}
