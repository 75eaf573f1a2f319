using System.Diagnostics;
using System.Net.Sockets;
using Failover.Node.Configuration;
using Failover.Node.Hosting;
using Failover.Testing;
using Microsoft.AspNetCore.Builder;

namespace Failover.Node.Tests.Hosting;

/// <summary>The node's own program: <c>--check</c>, and signals.</summary>
public sealed class ProgramTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _remoting = FreePort.Take();
    private readonly int _http = FreePort.Take();

    private string[] Settings =>
        [
            "failover.node=n1",
            "failover.voters=[n1]",
            $"failover.data-dir={_directory["data"]}",
            $"failover.http.port={_http}",
            "akka.cluster.roles=[data, monitor]",
            $"akka.remote.dot-netty.tcp.port={_remoting}",
            $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{_remoting}\"]",
        ];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("failover.partitons=2", "failover.partitons")]
    [InlineData("failover.http.host=192.0.2.1", "open to the network")]
    [InlineData("failover.http.token-file=/no/such/file", "failover.http.token-file")]
    [InlineData("failover.secret=short", "failover.secret")]
    [InlineData("failover.http.certificate.path=/no/such/file", "failover.http.certificate.path")]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl=on", "ssl.certificate.path")]
    [InlineData("failover.probe.host=localhost", "failover.probe.host")]
    [InlineData("failover.health.command=[no-such-program]", "failover.health.command")]
    [InlineData("failover.health.command=true", "is ignored")]
    public async Task The_check_finds_what_a_start_would(string setting, string expected)
    {
        var error = await Assert.ThrowsAsync<SettingsException>(() =>
            ConfigurationCheck.Run(WebApplication.CreateSlimBuilder().AddFailover(null, [.. Settings, setting]))
        );

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public async Task The_check_needs_no_free_port_and_creates_no_data()
    {
        using var taken = new TcpListener(System.Net.IPAddress.Loopback, _http);
        taken.Start();

        using var valid = Start("--check");
        using var invalid = Start("--check", "--set", "failover.partitions=0");

        Assert.Equal((0, 2), (await ExitCode(valid), await ExitCode(invalid)));
        Assert.Equal("the configuration of n1 is valid\n", await valid.StandardOutput.ReadToEndAsync());
        Assert.False(Directory.Exists(_directory["data"]));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    [Trait("Suite", "Full")]
    public async Task A_node_keeps_serving_after_SIGHUP()
    {
        using var node = Start();
        try
        {
            while (
                await node.StandardOutput.ReadLineAsync() is { } line
                && !line.Contains("HTTP listening", StringComparison.Ordinal)
            ) { }
            _ = node.StandardOutput.ReadToEndAsync();

            await Signal("HUP");

            using var client = new HttpClient();
            using var value = new StringContent("""{"value":1}""", null, "application/json");
            (await client.PutAsync($"http://127.0.0.1:{_http}/kv-store/v1/kv/a", value)).EnsureSuccessStatusCode();
            await Signal("TERM");
            Assert.Equal(0, await ExitCode(node));
        }
        finally
        {
            node.Kill();
        }

        async Task Signal(string name)
        {
            using var kill = Process.Start("sh", ["-c", $"kill -{name} {node.Id}"]);
            Assert.Equal(0, await ExitCode(kill));
        }
    }

    private static async Task<int> ExitCode(Process process)
    {
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
        return process.ExitCode;
    }

    /// <summary>The test run may itself ignore SIGHUP, which the node would inherit.</summary>
    private Process Start(params string[] options) =>
        Process.Start(
            new ProcessStartInfo(
                "env",
                [
                    "--default-signal=HUP",
                    "dotnet",
                    typeof(NodeHost).Assembly.Location,
                    .. Settings.SelectMany(s => (string[])["--set", s]),
                    .. options,
                ]
            )
            {
                RedirectStandardOutput = true,
            }
        )!;
}
