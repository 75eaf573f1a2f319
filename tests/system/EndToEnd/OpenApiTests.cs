using System.Net.Http.Json;
using System.Text.Json;

namespace Failover.EndToEnd;

[Trait("Tier", "Slow")]
public sealed class OpenApiTests
{
    [Fact]
    public async Task Every_route_documents_a_successful_response()
    {
        await using var node = new LoneNode();
        var url = $"http://127.0.0.1:{node.Http}/openapi/v1.json";
        using var http = new HttpClient();
        await LoneNode.Until(http, url);

        var document = await http.GetFromJsonAsync<JsonElement>(url);

        Assert.Empty(
            from path in document.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            where !method.Value.GetProperty("responses").EnumerateObject().Any(status => status.Name[0] == '2')
            select $"{method.Name} {path.Name}"
        );
    }
}
