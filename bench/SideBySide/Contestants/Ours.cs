using System.Net.Http.Json;
using System.Text.Json;
using Failover.Client;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>This product, as <c>failover up</c> starts it: a monitor and two data nodes.</summary>
/// <param name="speaksRedis">Whether clients use the Redis protocol, and not HTTP.</param>
/// <param name="options">Further options of <c>failover up</c>.</param>
internal sealed class Ours(bool speaksRedis, params string[] options) : Contestant, ISentinelSystem
{
    private LocalFormation? _formation;
    private IReadOnlyList<RunningNode> _nodes = [];

    public static IEnumerable<Entrant> Entrants =>
        [
            new(
                "ours",
                "defaults: two data nodes and a monitor, durability = disk",
                [Measure.Kill, Measure.Freeze],
                () => new Ours(speaksRedis: false)
            ),
            new("ours, HTTP", "three copies, acknowledged on three disks", [Measure.Others], () =>
                new Ours(speaksRedis: false, "--nodes", "3")
            ),
            new("ours, Failover.Client", "three copies, acknowledged on three disks", [Measure.Others], () =>
                new Ours(speaksRedis: false, "--nodes", "3") { UsesPackage = true }
            ),
            new("ours, RESP", "two copies, acknowledged on two disks", [Measure.Others], () =>
                new Ours(speaksRedis: true)
            ),
        ];

    /// <summary>Whether HTTP clients use <c>Failover.Client</c>.</summary>
    public bool UsesPackage { get; init; }

    public override int Servers => _nodes.Count;

    public override IReadOnlyList<int> Processes => [.. _nodes.Select(n => n.Pid!.Value)];

    public IReadOnlyList<int> Sentinels => [.. Enumerable.Range(0, Servers).Select(Port)];

    private LocalFormation Formation => _formation ?? throw new InvalidOperationException("not started");

    public override async Task<int> Start(CancellationToken cancellation)
    {
        _formation = await LocalFormation.Start(options);
        _nodes = _formation.Nodes;
        return await InSync(cancellation);
    }

    public async Task<int> InSync(CancellationToken cancellation)
    {
        var copies = _nodes.Count(n => n.Roles.Contains("data"));
        var cluster = await Reports(c => c.Serves() && c.InSync().Length == copies, "all in sync", cancellation);
        return _nodes.Index().Single(n => n.Item.Name == cluster.Primary()).Index;
    }

    public Task Replaced(int server, CancellationToken cancellation) =>
        Reports(c => c.Serves() && c.Primary() != _nodes[server].Name, "a successor serves", cancellation);

    public Task Stop(int server) => Formation.StopNode(_nodes[server].Name);

    public async Task Restart(int server)
    {
        await Formation.StartNode(_nodes[server].Name);
        _nodes = Formation.Nodes;
    }

    public int Port(int server) => new Uri($"redis://{_nodes[server].Redis}").Port;

    public string Http(int server) => _nodes[server].Http;

    public int StandbyOf(int primary) =>
        _nodes.Index().First(n => n.Index != primary && n.Item.Roles.Contains("data")).Index;

    public override IClient Connect(int server) =>
        speaksRedis ? new RespClient(Port(server))
        : UsesPackage ? new PackageClient(Http(server))
        : new Client(Http(server));

    public override async ValueTask DisposeAsync()
    {
        if (_formation is not null)
            await _formation.DisposeAsync();
        await base.DisposeAsync();
    }

    private Task<JsonElement> Reports(Func<JsonElement, bool> condition, string what, CancellationToken cancellation) =>
        Formation.Until(_nodes[0].Name, condition, what, TimeSpan.FromMinutes(1)).WaitAsync(cancellation);

    /// <summary>For throughput only: the package hides epochs and failovers.</summary>
    private sealed class PackageClient(string endpoint) : IClient
    {
        private readonly FailoverClient _map = new(new FailoverClientOptions { Nodes = [endpoint] });

        public async Task<long?> Write(string key, string value, CancellationToken cancellation)
        {
            await _map.PutAsync(key, value, cancellation);
            return 0;
        }

        public Task<IEnumerable<string>> Keys(CancellationToken cancellation) => throw new NotSupportedException();

        public void Dispose() => _map.Dispose();
    }

    internal sealed class Client(string endpoint) : IClient
    {
        private readonly HttpClient _http = new() { BaseAddress = new Uri(endpoint) };

        public async Task<long?> Write(string key, string value, CancellationToken cancellation)
        {
            using var answer = await _http.PutAsJsonAsync($"/kv-store/v1/kv/{key}", new { value }, cancellation);
            if (!answer.IsSuccessStatusCode)
                return null;
            var written = await answer.Content.ReadFromJsonAsync<JsonElement>(cancellation);
            return written.GetProperty("epoch").GetInt64();
        }

        public async Task<IEnumerable<string>> Keys(CancellationToken cancellation)
        {
            var state = await _http.GetFromJsonAsync<Dictionary<string, JsonElement>>(
                "/state?replica=primary",
                cancellation
            );
            return state!.Keys;
        }

        public void Dispose() => _http.Dispose();
    }
}
