using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using Failover.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.EndToEnd;

/// <summary>The shipped nginx.conf and haproxy.cfg.</summary>
public sealed class BalancerTests
{
    [InstalledFact("nginx haproxy", "/usr/sbin/nginx /usr/sbin/haproxy")]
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
    [InstalledFact("nginx haproxy", "/usr/sbin/nginx /usr/sbin/haproxy")]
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

    /// <summary>No node is primary, so HAProxy also uses them all.</summary>
    [InstalledFact("nginx haproxy", "/usr/sbin/nginx /usr/sbin/haproxy")]
    public async Task Each_balancer_skips_a_loading_node_and_never_repeats_a_write_that_may_have_been_executed()
    {
        string[] nodes = [.. Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{FreePort.Take()}")];
        var (executed, checks) = (new ConcurrentQueue<string>(), 0);
        await using var loading = await Start(nodes[0], Loading);
        await using var first = await Start(nodes[1], Serving);
        await using var second = await Start(nodes[2], Serving);
        using var directory = new TemporaryDirectory();
        using var http = new HttpClient();
        // On a reused connection, HAProxy passes a broken one on instead of replying with 502.
        http.DefaultRequestHeaders.ConnectionClose = true;
        // Each in a new balancer, which has not yet marked any node as failed.
        foreach (
            var (kind, outcome, status) in Balancer.Kinds.SelectMany(kind =>
                new[] { (kind, "stored", 200), (kind, "unknown", 503), (kind, "broken", 502) }
            )
        )
        {
            await using var balancer = await Balancer.Before(nodes, directory.Path, kind);
            executed.Clear();
            // HAProxy starts with all servers up.
            Volatile.Write(ref checks, 0);
            await Until(
                () => Task.FromResult(kind == "nginx" || Volatile.Read(ref checks) >= 6),
                "HAProxy has checked the node"
            );
            for (var request = 0; request < 2 * nodes.Length; request++)
            {
                using var response = await http.PutAsync($"{balancer.Http}/key", new StringContent(outcome));
                Assert.Equal((kind, status), (kind, (int)response.StatusCode));
                Assert.True(executed.Count <= request + 1, $"{kind} repeated a write");
            }

            Assert.Equal(["PUT " + outcome], executed.Distinct());
        }

        Task Loading(HttpContext context)
        {
            Interlocked.Increment(ref checks);
            context.Response.Headers["Failover-Loading"] = "true";
            context.Response.StatusCode =
                context.Request.Path == "/liveness" ? 200
                : context.Request.Headers["Failover-Loading-Status"] == "502" ? 502
                : 503;
            return context.Response.WriteAsJsonAsync(new { reason = "loading" });
        }

        async Task Serving(HttpContext context)
        {
            using var reader = new StreamReader(context.Request.Body);
            var outcome = await reader.ReadToEndAsync();
            if (context.Request.Path == "/key")
                executed.Enqueue($"{context.Request.Method} {outcome}");
            if (outcome == "broken")
                context.Abort();
            context.Response.StatusCode = outcome switch
            {
                "stored" => 200,
                "unknown" => 503,
                _ => 404,
            };
            await context.Response.WriteAsJsonAsync(new { reason = "not-found" });
        }
    }

    private static Task<WebApplication> Start(string url) =>
        Start(url, Microsoft.AspNetCore.Http.Results.NotFound(new { reason = "not-found" }).ExecuteAsync);

    private static async Task<WebApplication> Start(string url, RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(url);
        builder.Services.AddRoutingCore();
        var server = builder.Build();
        server.MapFallback(answer);
        await server.StartAsync();
        return server;
    }
}
