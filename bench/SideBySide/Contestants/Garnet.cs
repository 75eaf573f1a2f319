using Failover.Formation;
using Failover.Testing;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>Garnet with one replica, which it never waits for (<c>dotnet tool install --global garnet-server</c>).</summary>
/// <param name="options">Further ones of <c>garnet-server</c>.</param>
internal sealed class Garnet(params string[] options) : Contestant
{
    private readonly int[] _ports = FreePort.Take(2);

    public static IEnumerable<Entrant> Entrants =>
        [
            new("Garnet", "two copies, acknowledged on the primary's disk only", [Measure.Others], () =>
                new Garnet("--aof-commit-wait")
            ),
        ];

    public override int Servers => 2;

    public override async Task<int> Start(CancellationToken cancellation)
    {
        foreach (var port in _ports)
        {
            var directory = Directory.CreateDirectory(Path.Combine(Files, $"{port}")).FullName;
            // Its own way to the disk needs a library that not every machine has.
            string[] settings = ["--cluster", "--aof", "--device-type", "RandomAccess", "--memory", "256m"];
            Run(
                "garnet-server",
                ["--port", $"{port}", "--bind", "127.0.0.1", "--checkpointdir", directory, .. settings, .. options]
            );
        }

        using var primary = new RespClient(_ports[0]);
        using var replica = new RespClient(_ports[1]);
        await Until(() => Says(primary, "PONG", "PING"), cancellation);
        await Until(() => Says(replica, "PONG", "PING"), cancellation);
        await primary.Ask(cancellation, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        await primary.Ask(cancellation, "CLUSTER", "SET-CONFIG-EPOCH", "1");
        await replica.Ask(cancellation, "CLUSTER", "SET-CONFIG-EPOCH", "2");
        await primary.Ask(cancellation, "CLUSTER", "MEET", "127.0.0.1", $"{_ports[1]}");
        var id = await primary.Ask(cancellation, "CLUSTER", "MYID");
        await Until(() => Says(replica, "OK", "CLUSTER", "REPLICATE", id), cancellation);
        await Until(() => Says(primary, "state=online", "INFO", "replication"), cancellation);
        return 0;

        async Task<bool> Says(RespClient client, string what, params string[] command) =>
            (await client.Ask(cancellation, command)).Contains(what, StringComparison.Ordinal);
    }

    public override IClient Connect(int server) => new RespClient(_ports[server]);
}
