using Failover.Node;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

/// <summary><c>WebApplicationFactory</c> replaces Kestrel with this server.</summary>
public sealed class TestServerSpecs
{
    [Fact]
    public async Task An_embedded_node_serves_its_map_on_the_test_server()
    {
        using var data = new TemporaryDirectory();
        var node = await SingleNode.Start("app1", data.Path, program => program.WebHost.UseTestServer());
        var map = node.App.Services.GetRequiredService<IReplicatedMap>();

        try
        {
            await map.PutAsync("color", "green");
            Assert.Equal("green", (await map.GetAsync<string>("color"))?.Value);
        }
        finally
        {
            await node.Stop();
        }
    }
}
