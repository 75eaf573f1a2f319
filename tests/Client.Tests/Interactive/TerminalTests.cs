using System.Diagnostics;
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
        var console = $"'{NodeProgram.BesideThisOne.Dotnet}' '{typeof(Application).Assembly.Location}'";
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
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
            await ReadUntil("failover> ");
            await terminal.StandardInput.WriteAsync("put a it's\rput b '[1,\r2]'\rexit\r");
            await ReadUntil(null);
            await terminal.WaitForExitAsync(patience.Token);
        }
        finally
        {
            terminal.Kill(entireProcessTree: true);
        }

        Assert.Equal(
            ["""{"value":"it\u0027s"}""", "{\"value\":[1,\n2]}"],
            node.Requests.Where(request => request.Method == "PUT").Select(request => request.Body)
        );

        async Task ReadUntil(string? wanted)
        {
            var (screen, next) = ("", new char[1]);
            while (await terminal.StandardOutput.ReadAsync(next, patience.Token) > 0)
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
