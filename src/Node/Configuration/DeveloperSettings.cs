using System.Net;
using System.Net.Sockets;

namespace Failover.Node.Configuration;

/// <summary>Defaults for an unconfigured node on a developer's machine: a single-node formation.</summary>
internal static class DeveloperSettings
{
    /// <returns>Each as <c>key=value</c>.</returns>
    public static string[] For(IHostEnvironment program)
    {
        var folder = Path.Combine(
            Environment.GetFolderPath(
                Environment.SpecialFolder.LocalApplicationData,
                Environment.SpecialFolderOption.DoNotVerify
            ),
            "failover",
            program.ApplicationName
        );
        var port = FreePort();
        return
        [
            "failover.node=dev",
            "failover.voters=[dev]",
            $"failover.data-dir={folder}",
            $"akka.remote.dot-netty.tcp.port={port}",
            "akka.cluster.roles=[data, monitor]",
            $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{port}\"]",
        ];
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}

/// <summary>Logs that the node is unconfigured, and where its data is.</summary>
internal sealed partial class DeveloperNotice(NodeSettings settings, ILogger<DeveloperNotice> log) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        LogAlone(settings.DataDirectory);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(
        1,
        LogLevel.Information,
        "No settings were given, so this node runs as a single-node formation for development. Its data is in {Folder}"
    )]
    private partial void LogAlone(string folder);
}
