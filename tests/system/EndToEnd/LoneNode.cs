using System.Net.Sockets;
using Failover.Testing;

namespace Failover.EndToEnd;

/// <summary>The settings of a formation of one node, which is started by its own program instead of the <c>failover</c> command.</summary>
internal sealed class LoneNode : IAsyncDisposable
{
    private readonly NodeLauncher _launcher;
    private readonly NodeProcess _process;

    /// <param name="shell">See <see cref="NodeProcess.Start"/>.</param>
    public LoneNode(string shell = "", params IEnumerable<string> settings)
    {
        _launcher = new(Url);
        var remoting = FreePort.Take();
        _process = Start(
            shell,
            [
                "failover.node=n1",
                "failover.voters=[n1]",
                $"failover.data-dir={Directory.Path}/data",
                $"failover.http.port={Http}",
                $"failover.redis.port={Redis}",
                "akka.cluster.roles=[data, monitor]",
                $"akka.remote.dot-netty.tcp.port={remoting}",
                $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{remoting}\"]",
                .. settings,
            ]
        );
    }

    private LoneNode(string[] settings)
    {
        _launcher = new(Url);
        _process = Start("", settings);
    }

    public TemporaryDirectory Directory => _launcher.Directory;

    public string LogFile => _process.LogFile;

    public int Pid => _process.Id;

    public bool HasExited => _process.HasExited;

    public int Http { get; } = FreePort.Take();

    public int Redis { get; } = FreePort.Take();

    /// <summary>A node with no other settings than these.</summary>
    public static LoneNode With(params string[] settings) => new(settings);

    /// <summary>Waits until the node answers a request as it should.</summary>
    public static Task Until(HttpClient client, string url) =>
        StandardFormation.Until(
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
    public Task<int> End()
    {
        _process.Terminate();
        return Exited();
    }

    /// <returns>The exit code.</returns>
    public Task<int> Exited() => _process.ExitCode();

    public ValueTask DisposeAsync() => _launcher.DisposeAsync();

    private string Url(string node) => $"http://127.0.0.1:{Http}";

    private NodeProcess Start(string shell, string[] settings) =>
        _launcher.Start(
            "n1",
            workingDirectory: "",
            NodeProcess.NodeProgram,
            settings.SelectMany(setting => (string[])["--set", setting]),
            shell
        );
}
