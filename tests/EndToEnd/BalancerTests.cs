using System.Net;
using System.Net.Http.Json;
using Failover.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.EndToEnd;

/// <summary>The shipped nginx.conf and haproxy.cfg.</summary>
public sealed class BalancerTests
{
    [InstalledFact("nginx", "/usr/sbin/nginx")]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public async Task A_browser_can_write_through_each_balancer_from_its_own_origin_only()
    {
        await using var node = new LoneNode();
        var url = $"http://127.0.0.1:{node.Http}";
        using var http = new HttpClient();
        await LoneNode.Until(http, $"{url}/primary");
        foreach (var kind in Balancer.Kinds)
        {
            await using var balancer = await Balancer.Before([url, url, url], node.Directory.Path, kind);
            // nginx routes requests with and without a session differently.
            foreach (var client in (string?[])[null, kind])
            {
                Assert.Equal(HttpStatusCode.Created, await Put(balancer.Http, client));
                Assert.Equal(HttpStatusCode.Forbidden, await Put("http://127.0.0.1", client));
            }

            async Task<HttpStatusCode> Put(string origin, string? client)
            {
                using var request = new HttpRequestMessage(
                    HttpMethod.Put,
                    $"{balancer.Http}/kv-store/v1/kv/{kind}-{client}"
                );
                request.Content = JsonContent.Create(new { value = 1 });
                request.Headers.Add("Origin", origin);
                if (client is not null)
                {
                    request.Headers.Add("Failover-Client", client);
                    request.Headers.Add("Failover-Request", "1");
                }

                using var response = await http.SendAsync(request);
                return response.StatusCode;
            }
        }
    }

    /// <summary>The servers restart much faster than nodes do.</summary>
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
