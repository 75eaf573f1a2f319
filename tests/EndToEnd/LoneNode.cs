using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Failover.EndToEnd;

/// <summary>A formation of one node, started as its program is, without the command line in between. Nobody reads what it prints.</summary>
internal sealed class LoneNode : IAsyncDisposable
{
    private readonly Process _process;

    /// <param name="shell">Commands of the shell before it becomes the node.</param>
    public LoneNode(string shell = "", params IEnumerable<string> settings)
    {
        var remoting = FreePort();
        _process = Start(
            shell,
            [
                "failover.node=n1",
                "failover.voters=[n1]",
                $"failover.data-dir={Directory.FullName}/data",
                $"failover.http.port={Http}",
                $"failover.redis.port={Redis}",
                "akka.cluster.roles=[data, monitor]",
                $"akka.remote.dot-netty.tcp.port={remoting}",
                $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{remoting}\"]",
                .. settings,
            ]
        );
    }

    private LoneNode(string[] settings) => _process = Start("", settings);

    public DirectoryInfo Directory { get; } = System.IO.Directory.CreateTempSubdirectory("failover-");

    public int Http { get; } = FreePort();

    public int Redis { get; } = FreePort();

    /// <summary>A node with no other settings than these.</summary>
    public static LoneNode With(params string[] settings) => new(settings);

    /// <summary>Waits until the node answers a request as it should.</summary>
    public static Task Until(HttpClient client, string url) =>
        UsualFormation.Until(
            async () =>
            {
                try
                {
                    using var answer = await client.GetAsync(url);
                    return answer.IsSuccessStatusCode;
                }
                catch (Exception silent) when (silent is HttpRequestException or SocketException)
                {
                    return false;
                }
            },
            $"{url} answers"
        );

    /// <summary>SIGTERM, as an init system sends it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> End()
    {
        using (var kill = Process.Start("/bin/sh", ["-c", $"kill -TERM {_process.Id}"]))
            await kill.WaitForExitAsync();
        return await Exited();
    }

    /// <returns>The exit code.</returns>
    public async Task<int> Exited()
    {
        await _process.WaitForExitAsync().WaitAsync(Patience);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(recursive: true);
    }

    private Process Start(string shell, string[] settings)
    {
        var program = Path.Combine(Path.GetDirectoryName(CommandLine.Assembly)!, "Failover.Node.dll");
        string[] arguments =
        [
            "-c",
            $"{shell} exec dotnet \"$0\" \"$@\" 2>&1",
            program,
            .. settings.SelectMany(s => (string[])["--set", s]),
        ];
        return Process.Start(
            new ProcessStartInfo("/bin/sh", arguments)
            {
                RedirectStandardOutput = true,
                WorkingDirectory = Directory.FullName,
            }
        )!;
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
