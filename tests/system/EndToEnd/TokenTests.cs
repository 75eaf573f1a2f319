using System.Net;
using System.Text;
using StackExchange.Redis;

namespace Failover.EndToEnd;

/// <summary>A token as people choose and save it, at each place that takes one.</summary>
[Trait("Tier", "Slow")]
public sealed class TokenTests
{
    private const string Token = "grün \\n\\c $x \"a\"";

    [InstalledFact("curl", "/usr/bin/curl")]
    public async Task A_token_with_quotes_backslashes_and_umlauts_works_everywhere()
    {
        await using var formation = await LocalFormation.Start(
            "--nodes",
            "1",
            "--set",
            $"failover.http.auth-token={Token}"
        );
        var node = formation.Node("app1");

        // The command finds it among the formation's settings, or gets it from a file that Windows has saved.
        (await formation.Run("put", "application-in-sync", "1 app1")).Succeeded();
        Assert.Equal("1 app1\n", await With($"\uFEFF{Token}\r", CommandLine.Executable, "get", "application-in-sync"));
        Assert.Equal(HttpStatusCode.OK, await Ask(Token, Encoding.UTF8));
        Assert.Equal(HttpStatusCode.OK, await Ask(Token, Encoding.Latin1));
        Assert.Equal(HttpStatusCode.Unauthorized, await Ask(Token.Replace('ü', 'ö'), Encoding.Latin1));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(node.Redis, options =>
            options.Password = Token
        );
        Assert.Equal("1 app1", await redis.GetDatabase().StringGetAsync("application-in-sync"));

        async Task<string> With(string token, params string[] command) =>
            (
                await CommandLine.Run(
                    "env",
                    [$"FAILOVER_TOKEN={token}", $"FAILOVER_ENDPOINTS={node.Http}", .. command],
                    MaxWait
                )
            )
                .Succeeded()
                .Output;

        async Task<HttpStatusCode> Ask(string token, Encoding encoding)
        {
            using var http = new HttpClient(
                new SocketsHttpHandler { RequestHeaderEncodingSelector = (_, _) => encoding }
            );
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
            using var answer = await http.GetAsync($"{node.Http}/state");
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Named_tokens_are_reloaded_and_the_history_names_who_gave_each_command()
    {
        const string alice = "alice-0123456789abcdef";
        const string shop = "shop-0123456789abcdef";
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, $"alice admin {alice}\nshop write {shop}\n");
        await using var formation = await LocalFormation.Start(
            "--set",
            "failover.http.auth-token=root",
            "--set",
            $"failover.http.token-file={file}"
        );
        var node = formation.Node("monitor1");

        (await As(shop, "put", "k", "v")).Succeeded();
        Assert.Contains("requires the role admin", (await As(shop, "failover")).Error, StringComparison.Ordinal);
        foreach (var command in (string[])["pause", "resume", "switchover"])
            (await As(alice, command)).Succeeded();
        await Until(() => Shows("history", "requested by alice at 127.0.0.1", 3), "three commands are signed");

        // A subscriber sends no request that could be refused.
        using var subscriber = new System.Net.Sockets.TcpClient();
        await subscriber.ConnectAsync(IPEndPoint.Parse(node.Redis));
        await subscriber.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"AUTH {shop}\r\nSUBSCRIBE news\r\n"));
        using var replies = new StreamReader(subscriber.GetStream());
        Assert.Equal("+OK", await replies.ReadLineAsync());
        await File.WriteAllTextAsync(file, $"alice admin {alice}\n");
        Assert.EndsWith(
            "the token was revoked\r\n",
            await replies.ReadToEndAsync().WaitAsync(MaxWait),
            StringComparison.Ordinal
        );

        File.Delete(file);
        await Until(() => Shows("status", "failover.http.token-file cannot be read", 3), "every node raises an alarm");

        Task<CommandResult> As(string token, params string[] command) =>
            CommandLine.Run(
                "env",
                [$"FAILOVER_TOKEN={token}", $"FAILOVER_ENDPOINTS={node.Http}", CommandLine.Executable, .. command],
                MaxWait
            );

        async Task<bool> Shows(string command, string text, int times) =>
            (await As(alice, command, "--json")).Output.Split(text).Length > times;
    }
}
