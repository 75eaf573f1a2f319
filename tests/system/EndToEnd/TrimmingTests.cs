using System.Net;
using DnsClient;
using Failover.Node.Tests.Http;
using Failover.Testing;

namespace Failover.EndToEnd;

/// <summary>The interfaces whose other tests run in one process, and so cannot find what a native build has trimmed.</summary>
[Collection(StandardFormation.Name)]
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class TrimmingTests(StandardFormation standard)
{
    [Fact]
    public async Task DNS_serves_each_kind_of_record()
    {
        var port = FreePort.Take();
        await using var node = new LoneNode("", $"failover.dns.port={port}", "failover.service.port=5432");
        using var http = new HttpClient();
        await LoneNode.Until(http, $"http://127.0.0.1:{node.Http}/primary");
        var dns = new LookupClient(new IPEndPoint(IPAddress.Loopback, port));

        var found = (await dns.QueryAsync("n1.data.failover", QueryType.ANY)).Answers;
        var missing = await dns.QueryAsync("n2.data.failover", QueryType.A);

        Assert.Equal(IPAddress.Loopback, found.ARecords().Single().Address);
        Assert.Equal(5432, found.SrvRecords().Single().Port);
        Assert.Equal("n1.data.failover.", missing.Authorities.SoaRecords().Single().MName.Value);
    }

    [Fact]
    public async Task The_dashboard_shows_the_formation_and_a_key()
    {
        var (formation, _) = await standard.Whole();
        (await formation.Run("put", "shown", "in the browser")).Succeeded();
        await using var browser = new Chromium();
        await using var page = await browser.NewPage();
        List<string> errors = [];
        page.PageError += (_, error) => errors.Add(error.Message);

        await page.GoToAsync(formation.Node(Entry).Http);
        await Shows("#nodes", "app2");
        await page.EvaluateExpressionAsync("location.hash = '#keys&prefix=shown&key=shown'");
        await Shows("#key-list", "shown");
        await Shows("#value", "in the browser");

        Assert.Empty(errors);

        Task Shows(string selector, string text) =>
            page.WaitForFunctionAsync(
                "(selector, text) => document.querySelector(selector)?.textContent.includes(text)",
                selector,
                text
            );
    }

    [Fact]
    public async Task The_console_writes_through_the_gateway_actor_and_shows_decisions()
    {
        var (formation, _) = await standard.Whole();
        using var directory = new TemporaryDirectory();
        var endpoints = $"FAILOVER_ENDPOINTS={formation.Node(Entry).Http}";
        await Tmux("new-session", "-d", "-x", "200", "-y", "500", "env", endpoints, CommandLine.Executable);
        try
        {
            await Until(() => Shows("failover>"), "a prompt");
            // Until the gateway has responded, the console uses HTTP, which words this refusal differently.
            await Until(
                async () =>
                {
                    await Tmux("send-keys", "put missing 1 --if-version 1", "Enter");
                    return await Shows("has version 0, not 1");
                },
                "a refusal by the gateway"
            );
            (await formation.Run("switchover")).Succeeded();

            await Until(() => Shows("switchover"), "the decision");
        }
        finally
        {
            await Tmux("kill-server");
        }

        async Task<bool> Shows(string text) =>
            (await Tmux("capture-pane", "-p")).Contains(text, StringComparison.Ordinal);

        async Task<string> Tmux(params string[] arguments) =>
            (await CommandLine.Run("tmux", ["-S", directory["terminal"], .. arguments], MaxWait)).Succeeded().Output;
    }
}
