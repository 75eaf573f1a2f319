using Failover.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Failover.MultiNode;

public sealed class GuestSpecs
{
    [Fact]
    public async Task A_program_that_was_told_where_to_serve_does_so_with_a_node_in_it()
    {
        var data = Directory.CreateTempSubdirectory("failover-");
        var url = new Uri($"http://127.0.0.1:{FreePort.Take()}");
        var host = await RunningNode.StartAlone(
            "app1",
            data.FullName,
            program => program.WebHost.UseUrls(url.ToString())
        );
        await using (host.App)
        {
            using var client = new HttpClient();

            Assert.Contains("app1", await client.GetStringAsync(new Uri(url, "/liveness")), StringComparison.Ordinal);
            Assert.Equal(url, host.Url);
        }

        data.Delete(recursive: true);
    }

    [Fact]
    public async Task A_program_in_development_needs_no_settings()
    {
        var data = Directory.CreateTempSubdirectory("failover-");
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = Environments.Development }
        );
        builder.Logging.ClearProviders();
        // The folder would otherwise be one of the user's.
        builder.AddFailover(null, $"failover.data-dir = {data.FullName}");
        await using (var program = builder.Build())
        {
            await program.StartAsync();
            var map = program.Services.GetRequiredService<IReplicatedMap>();

            await map.PutAsync("color", "green");

            Assert.Equal("green", (await map.GetAsync<string>("color"))?.Value);
            await program.StopAsync();
        }

        data.Delete(recursive: true);
    }
}
