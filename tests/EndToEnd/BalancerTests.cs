using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.EndToEnd;

/// <summary>The shipped nginx.conf, in front of servers that restart much faster than nodes do.</summary>
public sealed class BalancerTests
{
    [InstalledFact("nginx", "/usr/sbin/nginx")]
    public async Task Nginx_fails_no_request_when_all_nodes_restart_within_its_fail_timeout()
    {
        string[] nodes = [.. Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{FreePort.Take()}")];
        var servers = await Task.WhenAll(nodes.Select(Start));
        var directory = Directory.CreateTempSubdirectory("failover-");
        try
        {
            await using var balancer = await Balancer.Before(nodes, directory.FullName, "nginx");
            using var http = new HttpClient();
            for (var node = 0; node < nodes.Length; node++)
            {
                await servers[node].DisposeAsync();
                for (var request = 0; request < 2 * nodes.Length; request++)
                {
                    using var response = await http.GetAsync($"{balancer.Http}/kv-store/v1/kv/absent");
                    Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
                }

                servers[node] = await Start(nodes[node]);
            }
        }
        finally
        {
            foreach (var server in servers)
                await server.DisposeAsync();
            directory.Delete(recursive: true);
        }
    }

    private static async Task<WebApplication> Start(string url)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(url);
        builder.Services.AddRoutingCore();
        var server = builder.Build();
        server.MapFallback(() => Microsoft.AspNetCore.Http.Results.NotFound(new { reason = "not-found" }));
        await server.StartAsync();
        return server;
    }
}
