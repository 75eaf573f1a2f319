using Microsoft.AspNetCore.Hosting;

namespace Failover.MultiNode;

public sealed class GuestSpecs
{
    [Fact]
    public async Task A_program_that_was_told_where_to_serve_does_so_with_a_node_in_it()
    {
        var data = Directory.CreateTempSubdirectory("failover-");
        var url = new Uri($"http://127.0.0.1:{FreePort.Take()}");
        var host = await SingleNode.Start("app1", data.FullName, program => program.WebHost.UseUrls(url.ToString()));
        await using (host.App)
        {
            using var client = new HttpClient();

            Assert.Contains("app1", await client.GetStringAsync(new Uri(url, "/liveness")), StringComparison.Ordinal);
            Assert.Equal(url, host.Url);
        }

        data.Delete(recursive: true);
    }
}
