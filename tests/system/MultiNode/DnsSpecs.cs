using System.Net;
using DnsClient;

namespace Failover.MultiNode;

/// <summary>A formation of one node, which is asked by a client's library.</summary>
public sealed class DnsSpecs : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("failover-").FullName;

    [Fact]
    public async Task The_primary_is_found_by_its_name()
    {
        var dns = FreePort.Take();
        var node = await SingleNode.Start("app1", _data, _ => { }, $"failover.dns.port = {dns}");
        await using var app = node.App;
        var client = new LookupClient(
            new LookupClientOptions(new IPEndPoint(IPAddress.Loopback, dns)) { UseCache = false }
        );

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        IDnsQueryResponse found;
        do found = await client.QueryAsync("primary.data.failover", QueryType.A, cancellationToken: timeout.Token);
        while (found.Answers.Count == 0);

        Assert.Equal(IPAddress.Loopback, found.Answers.ARecords().Single().Address);
        await app.StopAsync(timeout.Token);
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);
}
