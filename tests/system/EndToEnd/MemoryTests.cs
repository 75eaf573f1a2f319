using System.Net;
using System.Net.Http.Json;
using System.Text;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class MemoryTests
{
    [Fact]
    public async Task When_all_memory_is_lost_nothing_is_served_until_an_operator_accepts_it()
    {
        await using var formation = await LocalFormation.Start("--set", "failover.replication.durability=memory");
        var before = await formation.Until(Entry, c => c.InSync().Length == 2, "both in sync", MaxWait);
        (await formation.Run("put", "before", "1")).Succeeded();
        foreach (var node in formation.Nodes)
            formation.Kill(node.Name);

        await formation.StartNodes(formation.Nodes.Select(node => node.Name));

        var after = await formation.Until(
            Entry,
            c => c.Problems().Any(p => p.Contains("no copy of its data is left", StringComparison.Ordinal)),
            "the loss is told",
            MaxWait
        );
        Assert.Equal(before.GetProperty("formation").GetString(), after.GetProperty("formation").GetString());
        Assert.False(after.Serves());
        await Refused(formation, HttpMethod.Put);
        await Refused(formation, HttpMethod.Get);
        var careful = await formation.Run("failover");
        Assert.Equal(1, careful.ExitCode);

        (await formation.Run("failover", "--accept-data-loss")).Succeeded();

        (await formation.Run("put", "after", "1")).Succeeded();
        var map = (await formation.Run("get-state", "primary")).Succeeded().Output;
        Assert.Contains("after", map, StringComparison.Ordinal);
        Assert.DoesNotContain("before", map, StringComparison.Ordinal);
        Assert.Contains("forced", (await formation.Run("history")).Succeeded().Output, StringComparison.Ordinal);
    }

    /// <summary>A map that outgrew the memory would end every node, and each again after its restart.</summary>
    [Fact]
    public async Task A_full_formation_refuses_what_would_add_to_it_and_lives()
    {
        await using var formation = await StartWithMemory("0x8000000");
        var big = new string('x', 1_000_000);
        HttpStatusCode status;
        var stored = 0;
        do
        {
            status = await Put(formation, $"big{stored}", big);
        } while (status == HttpStatusCode.Created && ++stored < 100);

        Assert.Equal(HttpStatusCode.InsufficientStorage, status);
        Assert.InRange(stored, 60, 78);
        var told = await formation.Run("put", "color", "green");
        Assert.Equal(1, told.ExitCode);
        Assert.Contains("of memory; the limit is", told.Error, StringComparison.Ordinal);

        (await formation.Run("delete", "big0")).Succeeded();
        (await formation.Run("delete", "big1")).Succeeded();
        (await formation.Run("put", "color", "green")).Succeeded();
        (await formation.Run("kill-primary")).Succeeded();
        Assert.Contains("green", (await formation.Run("get", "color")).Succeeded().Output, StringComparison.Ordinal);
    }

    /// <param name="limit">The most memory that the runtime of each node takes, in hexadecimal bytes.</param>
    private static async Task<LocalFormation> StartWithMemory(string limit)
    {
        const string Variable = "DOTNET_GCHeapHardLimit";
        Environment.SetEnvironmentVariable(Variable, limit);
        try
        {
            return await LocalFormation.Start();
        }
        finally
        {
            Environment.SetEnvironmentVariable(Variable, null);
        }
    }

    private static async Task<HttpStatusCode> Put(LocalFormation formation, string key, string value)
    {
        var address = $"{formation.Node(Entry).Http}/kv-store/v1/kv/{key}";
        using var answer = await formation.Http.PutAsJsonAsync(address, new { value });
        return answer.StatusCode;
    }

    /// <summary>With the reason and the way out, from a node that holds no data itself.</summary>
    private static async Task Refused(LocalFormation formation, HttpMethod method)
    {
        using var request = new HttpRequestMessage(method, $"{formation.Node(Entry).Http}/kv-store/v1/kv/before");
        request.Headers.Add("Failover-Timeout-Ms", "500");
        if (method == HttpMethod.Put)
            request.Content = new StringContent("""{"value":2}""", Encoding.UTF8, "application/json");
        using var answer = await formation.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("--accept-data-loss", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
