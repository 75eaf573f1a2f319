using System.Net;
using System.Net.Sockets;

namespace Failover.EndToEnd.Outages;

[Trait("Tier", "Slow")]
public sealed class MixedSettingsTests
{
    [Fact]
    [Trait("Suite", "Full")]
    public async Task A_paused_primary_with_a_longer_lease_than_its_voters_serves_no_stale_read()
    {
        await using var formation = await LocalFormation.Start(
            "--set",
            "failover.heartbeat.interval=500ms",
            "--set",
            "failover.heartbeat.lease=5s"
        );
        var (slow, standby) = await formation.Roles();
        formation.Configure(
            formation.Settings.Where(s => !s.StartsWith("failover.heartbeat", StringComparison.Ordinal))
        );
        foreach (var node in (string[])[standby, Entry])
        {
            await formation.StopNode(node);
            await formation.StartNode(node);
            await formation.Roles();
        }

        await formation.Until(Entry, c => c.List("notices").Length == 2, "both differences show", MaxWait);
        var status = await formation.Status(Entry);
        Assert.Matches($"notice: failover.heartbeat.lease differs: .*5000 ms on {slow}", status);
        Assert.Matches(@"round trip to app1 [\d.]+ ms, app2 [\d.]+ ms", status);
        Assert.Equal(200, (await formation.Get(Entry, "/health")).Status);

        for (var round = 0; round < 3; round++)
        {
            if ((await formation.Roles()).Primary != slow)
                (await formation.Run("switchover", "--to", slow)).Succeeded();
            await ReadAcrossAPause(formation, slow);
        }
    }

    private static async Task ReadAcrossAPause(LocalFormation formation, string primary)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPEndPoint.Parse(formation.Node(primary).Redis));
        using var replies = new StreamReader(client.GetStream());
        await formation.Put("k", "old");
        Assert.Equal("old", await Get());

        formation.Freeze(primary);
        Assert.Equal(HttpStatusCode.OK, await formation.Put("k", "new"));
        var read = Get();
        formation.Thaw(primary);

        Assert.Equal("new", await read);

        // Sends synchronously: the request must be waiting in the socket when the process resumes.
        async Task<string?> Get()
        {
            client.Client.Send("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"u8);
            Assert.Equal("$3", await replies.ReadLineAsync().WaitAsync(MaxWait));
            return await replies.ReadLineAsync();
        }
    }
}
