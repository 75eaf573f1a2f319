using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.EndToEnd.Outages;

/// <summary>What these scenarios do to a formation, and what they look at.</summary>
internal static class Operator
{
    public static async Task<(string Primary, string Standby)> Roles(this LocalFormation formation)
    {
        foreach (var node in formation.Nodes)
            await formation.Until(
                node.Name,
                c => c.AllAreMembers() && c.Serves() && c.InSync().Length == 2 && c.Problems() is [],
                "healthy",
                MaxWait
            );
        var cluster = (await formation.ClusterFrom(Entry))!.Value;
        return (cluster.Primary()!, cluster.InSync().Single(node => node != cluster.Primary()));
    }

    public static string DataOf(this LocalFormation formation, string node) =>
        Directory.GetDirectories(formation.Directory, node, SearchOption.AllDirectories).Single();

    /// <summary>Freezes all of them first, so that none sees another one fail.</summary>
    public static async Task CutPower(this LocalFormation formation, params string[] nodes)
    {
        Array.ForEach(nodes, formation.Freeze);
        foreach (var node in nodes)
            (await formation.Run("kill", node)).Succeeded();
    }

    public static async Task<HttpStatusCode> Put(this LocalFormation formation, string key, string value)
    {
        using var reply = await formation.Http.PutAsJsonAsync(
            $"{formation.Node(Entry).Http}/kv-store/v1/kv/{key}",
            new { value }
        );
        return reply.StatusCode;
    }

    public static async Task<(int Status, string Body)> Get(this LocalFormation formation, string node, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, formation.Node(node).Http + path);
        request.Headers.Add("Failover-Timeout-Ms", "3000");
        using var reply = await formation.Http.SendAsync(request);
        return ((int)reply.StatusCode, await reply.Content.ReadAsStringAsync());
    }

    public static async Task<string> Status(this LocalFormation formation, string node) =>
        (await CommandLine.Run("status", "--endpoint", formation.Node(node).Http)).Succeeded().Output;

    public static JsonElement[] List(this JsonElement cluster, string name) =>
        cluster.TryGetProperty(name, out var list) ? [.. list.EnumerateArray()] : [];

    public static Task UntilOutage(this LocalFormation formation, string cause, params string[] nodes) =>
        Task.WhenAll(
            nodes.Select(node =>
                formation.Until(
                    node,
                    c => c.List("outages").Any(o => o.GetProperty("cause").ValueEquals(cause)),
                    cause,
                    MaxWait
                )
            )
        );

    /// <summary>Asserts that <c>/health</c>, the metrics, <c>status</c> and one line of the log report the outage on each node.</summary>
    public static async Task Explains(this LocalFormation formation, string cause, string text, params string[] nodes)
    {
        await formation.UntilOutage(cause, nodes);
        foreach (var node in nodes)
        {
            await formation.Until(
                node,
                c => c.Problems().Any(p => p.Contains(text, StringComparison.Ordinal)),
                text,
                MaxWait
            );
            var health = await formation.Get(node, "/health");
            Assert.Equal(cause == "full" ? 200 : 503, health.Status);
            Assert.Contains(text, health.Body, StringComparison.Ordinal);
            Assert.Contains($"failover_outage_partitions{{cause=\"{cause}\"}} 1", await formation.Metrics(node));
            Assert.Contains(text, await formation.Status(node), StringComparison.Ordinal);
            Assert.Single(formation.LogOf(node).Split('\n'), line => line.Contains(text, StringComparison.Ordinal));
        }
    }

    public static async Task<string[]> Metrics(this LocalFormation formation, string node) =>
        (await formation.Get(node, "/metrics")).Body.Split('\n');
}
