using System.Text.RegularExpressions;
using Failover.Formation;
using Failover.Testing;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>A primary and one replica of Redis or Valkey: the program in <c>REDIS_SERVER</c>, or <c>redis-server</c>.</summary>
/// <param name="persistence">Lines of the servers' configuration.</param>
/// <param name="sentinels">None, or three for failover.</param>
internal sealed class RedisPair(string persistence, int sentinels = 0) : Contestant, ISentinelSystem
{
    public const string Always = "appendonly yes\nappendfsync always";
    public const string InMemory = "appendonly no";
    private const int DownAfterMilliseconds = 200;
    private const string Name = "data";

    private int[] _ports = [];
    private int[] _tlsPorts = [];

    public static IEnumerable<Entrant> Entrants =>
        [
            new(
                "Redis, WAIT 1",
                $"two copies, three Sentinels, down-after {DownAfterMilliseconds} ms, appendfsync always",
                [Measure.Kill, Measure.Freeze],
                () => new RedisPair(Always, sentinels: 3)
            ),
        ];

    public override int Servers => 2;

    /// <summary>
    /// Shortens Sentinel's timers for a series of faults. By default, it takes over 20 s to turn a former primary into
    /// a replica, and 6 minutes to repeat a split vote.
    /// </summary>
    public bool RecoversQuickly { get; init; }

    public IReadOnlyList<int> Sentinels => _ports[Servers..];

    /// <summary>If set, <see cref="Port"/> and replication use TLS.</summary>
    public FormationTls? Tls { get; init; }

    public int Port(int server) => Tls is null ? _ports[server] : _tlsPorts[server];

    public override async Task<int> Start(CancellationToken cancellation)
    {
        _ports = FreePort.Take(Servers + sentinels);
        _tlsPorts = FreePort.Take(Tls is null ? 0 : Servers);
        // By default, a replica's first synchronization starts after 5 s.
        string[] settings = ["save \"\"", "repl-diskless-sync-delay 0", persistence];
        Start(_ports[0], [.. settings, .. TlsSettings(0)]);
        await Reports(_ports[0], "PONG", "PING");
        if (await Ask(_ports[0], cancellation, "COMMAND", "INFO", "WAITAOF") == "$-1")
            throw new InvalidOperationException("set REDIS_SERVER to Redis or Valkey 7.2 or newer");
        Start(_ports[1], [.. settings, .. TlsSettings(1), $"replicaof 127.0.0.1 {Port(0)}"]);
        // A Sentinel looks for replicas when it starts, and then only every ten seconds.
        await Reports(_ports[0], "state=online", "INFO", "replication");

        foreach (var port in _ports[Servers..])
            Start(
                port,
                [
                    $"sentinel monitor {Name} 127.0.0.1 {_ports[0]} 2",
                    $"sentinel down-after-milliseconds {Name} {DownAfterMilliseconds}",
                ],
                "--sentinel"
            );
        foreach (var port in _ports[Servers..])
        {
            await Reports(port, "num-slaves 1", "SENTINEL", "MASTER", Name);
            await Reports(port, $"num-other-sentinels {sentinels - 1}", "SENTINEL", "MASTER", Name);
            if (!RecoversQuickly)
                continue;
            await Reports(port, "OK", "SENTINEL", "SET", Name, "failover-timeout", "3000");
            await Reports(port, "OK", "SENTINEL", "DEBUG", "info-period", "1000", "publish-period", "1000");
        }
        return 0;

        Task Reports(int port, string text, params string[] command) =>
            Until(
                async () => (await Ask(port, cancellation, command)).Contains(text, StringComparison.Ordinal),
                cancellation
            );
    }

    public async Task<int> InSync(CancellationToken cancellation)
    {
        var primary = 0;
        await Until(
            async () =>
            {
                primary = await Primary(cancellation);
                var replication = await Ask(_ports[primary], cancellation, "INFO", "replication");
                var views = await AskSentinels("REPLICAS", cancellation);
                return replication.Contains("state=online", StringComparison.Ordinal)
                    && views.All(view => Regex.IsMatch(view, "flags slave .*master-link-status ok"));
            },
            cancellation
        );
        return primary;
    }

    public Task Replaced(int server, CancellationToken cancellation) =>
        Until(async () => await Primary(cancellation) != server, killed: server, cancellation);

    public Task Restart(int server) => RunAgain(server);

    /// <summary>A promoted replica has no replica to wait for. Like our promoted standby, it continues with one copy.</summary>
    public override IClient Connect(int server) => new RespClient(_ports[server], waits: server == 0);

    public async Task<string> Version(CancellationToken cancellation) =>
        Regex
            .Matches(await Ask(_ports[0], cancellation, "INFO", "server"), @"(redis|valkey)_version:(\S+)")[^1]
            .Result("$1 $2");

    /// <exception cref="InvalidOperationException">The Sentinels disagree.</exception>
    private async Task<int> Primary(CancellationToken cancellation)
    {
        var address = (await AskSentinels("GET-MASTER-ADDR-BY-NAME", cancellation)).Distinct().Single();
        return Array.FindIndex(_ports, port => address == $"127.0.0.1 {port}");
    }

    private Task<string[]> AskSentinels(string question, CancellationToken cancellation) =>
        Task.WhenAll(Sentinels.Select(port => Ask(port, cancellation, "SENTINEL", question, Name)));

    private static async Task<string> Ask(int port, CancellationToken cancellation, params string[] command)
    {
        using var client = new RespClient(port);
        return await client.Ask(cancellation, command);
    }

    private string[] TlsSettings(int server) =>
        Tls is { Folder: var folder }
            ?
            [
                $"tls-port {Port(server)}",
                "tls-replication yes",
                "tls-auth-clients no",
                $"tls-cert-file {folder}/tls.crt",
                $"tls-key-file {folder}/tls.key",
                $"tls-ca-cert-file {folder}/ca.crt",
            ]
            : [];

    private void Start(int port, string[] settings, params string[] options)
    {
        var directory = Directory.CreateDirectory(Path.Combine(Files, $"{port}"));
        var file = Path.Combine(directory.FullName, "redis.conf");
        File.WriteAllLines(file, [$"port {port}", "bind 127.0.0.1", $"dir {directory.FullName}", .. settings]);
        Run(Environment.GetEnvironmentVariable("REDIS_SERVER") ?? "redis-server", [file, .. options]);
    }
}
