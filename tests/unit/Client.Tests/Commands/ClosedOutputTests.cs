using System.Diagnostics;
using Failover.Client.Commands;
using Failover.Client.Local;

namespace Failover.Client.Tests.Commands;

/// <summary><c>failover watch | head -1</c>: a real process, whose reader exits.</summary>
public sealed class ClosedOutputTests
{
    private const string Events = "event: membership\ndata: {\"node\":\"app1\",\"message\":\"joined\"}\n\n";

    [Theory]
    [InlineData("watch")]
    [InlineData("cluster", "tail")]
    [InlineData("logs", "tail", "--follow")]
    public async Task A_stream_runs_until_its_reader_has_gone(params string[] command)
    {
        await using var node = await FakeNode.StartAsync(request =>
            request.Target switch
            {
                "/cluster" => """{"nodes":[],"partitions":[]}""",
                "/events" => Events,
                _ => """{"events":[{"number":1,"level":"INFO","source":"test","message":"joined"}]}""",
            }
        );
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var process = Process.Start(
            new ProcessStartInfo(
                NodeProgram.BesideThisOne.Dotnet!,
                [typeof(Application).Assembly.Location, .. command, "--endpoint", $"{node.Endpoint}"]
            )
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        try
        {
            for (var events = 0; events < 2; )
            {
                var line = await process.StandardOutput.ReadLineAsync(timeout.Token);
                Assert.NotNull(line);
                events += line.EndsWith("joined", StringComparison.Ordinal) ? 1 : 0;
            }

            process.StandardOutput.Close();
            await process.WaitForExitAsync(timeout.Token);

            Assert.Equal((0, ""), (process.ExitCode, await process.StandardError.ReadToEndAsync()));
        }
        finally
        {
            process.Kill();
        }
    }
}
