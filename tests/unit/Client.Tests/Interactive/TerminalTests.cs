using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Failover.Client.Commands;
using Failover.Client.Local;

namespace Failover.Client.Tests.Interactive;

/// <summary>The real console in a pseudo-terminal, which util-linux's <c>script</c> provides.</summary>
[Trait("Tier", "Slow")]
public sealed class TerminalTests
{
    [Fact]
    public async Task An_Enter_that_arrives_together_with_text_runs_the_command()
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Method == "PUT" ? """{"version":1,"epoch":1}""" : new FakeAnswer(400)
        );

        await RunConsole(node, awaited: "failover> ", "put a it's\rput b '[1,\r2]'\rexit\r");

        Assert.Equal(
            ["""{"value":"it\u0027s"}""", "{\"value\":[1,\n2]}"],
            node.Requests.Where(request => request.Method == "PUT").Select(request => request.Body)
        );
    }

    [Fact]
    public async Task Decisions_arrive_over_HTTP_if_the_remoting_port_does_not_admit_the_console()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var port = ((IPEndPoint)silent.LocalEndpoint).Port;
        var cluster = $$"""
            {"self":"a","version":1,"paused":false,"partitions":[],"nodes":[
             {"node":"a","roles":[],"address":"akka.tcp://failover@127.0.0.1:{{port}}","status":"up","reachability":"reachable","replicas":[]}]}
            """;
        const string History =
            """{"events":[{"version":2,"at":"2026-01-01T00:00:00Z","kind":"paused","reason":"by ops","evidence":[]}]}""";
        await using var node = await FakeNode.StartAsync(request => request.Target == "/history" ? History : cluster);

        await RunConsole(node, awaited: "by ops", "exit\r");

        Assert.Contains(node.Requests, request => request.Target == "/history");
    }

    /// <summary>Types the input once the screen shows the awaited text, and waits for the console to exit.</summary>
    private static async Task RunConsole(FakeNode node, string awaited, string input)
    {
        var console = $"'{NodeProgram.BesideThisOne.Dotnet}' '{typeof(Application).Assembly.Location}'";
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var terminal = Process.Start(
            new ProcessStartInfo("script", ["-qec", $"stty cols 120 rows 40; exec {console}", "/dev/null"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { ["FAILOVER_ENDPOINTS"] = $"{node.Endpoint}", ["TERM"] = "xterm" },
            }
        )!;
        try
        {
            await ReadUntil(awaited);
            await terminal.StandardInput.WriteAsync(input);
            await ReadUntil(null);
            await terminal.WaitForExitAsync(timeout.Token);
        }
        finally
        {
            terminal.Kill(entireProcessTree: true);
        }

        async Task ReadUntil(string? wanted)
        {
            var (screen, next) = ("", new char[1]);
            while (await terminal.StandardOutput.ReadAsync(next, timeout.Token) > 0)
            {
                screen += next[0];
                // A terminal reports its cursor position on request.
                if (screen.EndsWith("\e[6n", StringComparison.Ordinal))
                    await terminal.StandardInput.WriteAsync("\e[2;1R");
                if (wanted is not null && screen.EndsWith(wanted, StringComparison.Ordinal))
                    return;
            }
        }
    }
}
