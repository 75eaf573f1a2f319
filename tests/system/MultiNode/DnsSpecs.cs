using System.Net;
using DnsClient;

namespace Failover.MultiNode;

/// <summary>A formation of one node, which is asked by a client's library.</summary>
public sealed class DnsSpecs : MultiNodeSpec
{
    [Fact]
    public async Task The_primary_is_found_by_its_name()
    {
        using var data = new TemporaryDirectory();
        var dns = FreePort.Take();
        var node = await SingleNode.Start("app1", data.Path, _ => { }, $"failover.dns.port = {dns}");
        await using var app = node.App;
        var client = new LookupClient(
            new LookupClientOptions(new IPEndPoint(IPAddress.Loopback, dns)) { UseCache = false }
        );

        IDnsQueryResponse? found = null;
        await AwaitConditionAsync("the name resolves", async () =>
            (found = await client.QueryAsync("primary.data.failover", QueryType.A)).Answers.Count > 0
        );

        Assert.Equal(IPAddress.Loopback, found?.Answers.ARecords().Single().Address);
        await app.StopAsync().WaitAsync(Journal.Timeout);
    }
}
