using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.MultiNode;

public sealed class LargeValueSpecs
{
    /// <summary>With 128 MiB, the list is too large to be streamed from memory. With 4 GiB it is not.</summary>
    [Theory]
    [InlineData("128 MiB")]
    [InlineData("4 GiB")]
    public async Task Every_route_returns_a_large_list_whole_on_a_data_node_and_on_a_monitor(string memory)
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Monitors = 1,
                Settings = [$"failover.limits.memory = {memory}"],
            }
        );
        var list = Enumerable.Range(0, 30_000).Select(i => $"{i:D100}").ToArray();
        using var http = new HttpClient();
        foreach (var (part, elements) in list.Chunk(300).Index())
        {
            var line = new
            {
                key = "list",
                value = elements,
                type = "list",
                part = part + 1,
            };
            using var imported = await http.PostAsJsonAsync(new Uri(formation["app1"].Url, "state/import"), line);
            Assert.True(imported.IsSuccessStatusCode, await imported.Content.ReadAsStringAsync());
        }

        await formation["app1"].Map.UpdateAsync(new Dictionary<string, object?> { ["a"] = 1, ["z"] = 2 });

        foreach (var node in formation.Nodes)
        {
            var item = await http.GetFromJsonAsync<JsonElement>(new Uri(node.Url, "kv-store/v1/kv/list"));
            var state = await http.GetFromJsonAsync<JsonElement>(new Uri(node.Url, "state"));
            var export = (await http.GetStringAsync(new Uri(node.Url, "state/export"))).TrimEnd().Split('\n');

            Assert.Equal(list, item.GetProperty("value").Deserialize<string[]>());
            Assert.Equal(["a", "list", "z"], state.EnumerateObject().Select(member => member.Name));
            Assert.Equal(list, state.GetProperty("list").Deserialize<string[]>());
            Assert.Equal(3, export.Length);
            Assert.Equal(item.GetRawText(), export[1]);
            Assert.Equal(list, (await node.Map.GetAsync<string[]>("list"))?.Value);

            using var again = new HttpRequestMessage(HttpMethod.Get, new Uri(node.Url, "kv-store/v1/kv/list"));
            again.Headers.IfNoneMatch.Add(new($"\"{item.GetProperty("version")}\""));
            using var unchanged = await http.SendAsync(again);
            Assert.Equal(HttpStatusCode.NotModified, unchanged.StatusCode);
        }
    }
}
