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
        Assert.Equal(
            "1 app1\n",
            await With($"\uFEFF{Token}\r", "dotnet", CommandLine.Assembly, "get", "application-in-sync")
        );
        Assert.Equal("app1\n", await With(Token, "sh", "-c", ". deploy/handlers/in-sync.sh; recall; echo $in_sync"));
        Assert.Equal(HttpStatusCode.OK, await Ask(Token, Encoding.UTF8));
        Assert.Equal(HttpStatusCode.OK, await Ask(Token, Encoding.Latin1));
        Assert.Equal(HttpStatusCode.Unauthorized, await Ask(Token.Replace('ü', 'ö'), Encoding.Latin1));
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            node.Redis,
            options => options.Password = Token
        );
        Assert.Equal("1 app1", await redis.GetDatabase().StringGetAsync("application-in-sync"));

        async Task<string> With(string token, params string[] command) =>
            (
                await CommandLine.Run(
                    "env",
                    [$"FAILOVER_TOKEN={token}", $"FAILOVER_ENDPOINTS={node.Http}", .. command],
                    Patience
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
}
