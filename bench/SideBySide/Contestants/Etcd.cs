using Failover.Bench.SideBySide.Contestants.Etcdserverpb;
using Failover.Formation;
using Failover.Testing;
using Google.Protobuf;
using Grpc.Net.Client;

namespace Failover.Bench.SideBySide.Contestants;

/// <summary>Three members of etcd (Debian: <c>apt-get install etcd-server</c>).</summary>
/// <param name="options">What differs from etcd's defaults.</param>
internal sealed class Etcd(params string[] options) : Contestant
{
    private string[] _endpoints = [];
    private HostNetwork? _network;

    public static IEnumerable<Entrant> Entrants =>
        [
            new(
                "etcd",
                "defaults: three copies, every write on two disks, heartbeat 100 ms, election timeout 1000 ms",
                [Measure.Others],
                () => new Etcd()
            ),
            new(
                "etcd, quick",
                "heartbeat 50 ms, and the shortest election timeout that etcd accepts with it, 250 ms",
                [Measure.Kill, Measure.Freeze],
                () => new Etcd("--heartbeat-interval=50", "--election-timeout=250")
            ),
        ];

    public static Entrant At(TimeSpan roundTrip) =>
        new($"etcd, {roundTrip.TotalMilliseconds} ms", "defaults", [Measure.Kill, Measure.Cut], () =>
            new Etcd { RoundTrip = roundTrip }
        );

    public override async Task<int> Start(CancellationToken cancellation)
    {
        _network = RoundTrip is null ? null : new HostNetwork("failover-e", "10.79.55", Servers);
        _network?.Make(RoundTrip);
        var urls = FreePort
            .Take(2 * Servers)
            .Select((port, i) => $"http://{_network?.Address(i % Servers) ?? "127.0.0.1"}:{port}")
            .ToArray();
        _endpoints = urls[..Servers];
        var peers = urls[Servers..];
        for (var i = 0; i < Servers; i++)
        {
            string[] command = [.. _network?.On(i) ?? [], "etcd"];
            Run(
                command[0],
                [
                    .. command[1..],
                    $"--name=m{i}",
                    $"--data-dir={Path.Combine(Files, $"m{i}")}",
                    $"--listen-client-urls={_endpoints[i]}",
                    $"--advertise-client-urls={_endpoints[i]}",
                    $"--listen-peer-urls={peers[i]}",
                    $"--initial-advertise-peer-urls={peers[i]}",
                    $"--initial-cluster={string.Join(',', peers.Select((peer, n) => $"m{n}={peer}"))}",
                    .. options,
                ]
            );
        }

        var leader = -1;
        await Until(
            async () =>
            {
                var leaders = new HashSet<ulong>();
                for (var i = 0; i < Servers; i++)
                {
                    using var member = new Client(_endpoints[i]);
                    var status = await member.Status(cancellation);
                    leaders.Add(status.Leader);
                    if (status.Leader == status.Header.MemberId)
                        leader = i;
                }
                return leader >= 0 && leaders.Count == 1;
            },
            cancellation
        );
        return leader;
    }

    public override IClient Connect(int server) => new Client(_endpoints[server]);

    public override void CutFromPeers(int server) =>
        (_network ?? throw new NotSupportedException("loopback cannot be cut")).CutFromPeers(server);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _network?.Remove();
    }

    private sealed class Client : IClient
    {
        private readonly GrpcChannel _channel;
        private readonly KV.KVClient _keys;

        public Client(string endpoint)
        {
            _channel = GrpcChannel.ForAddress(endpoint);
            _keys = new KV.KVClient(_channel);
        }

        public async Task<long?> Write(string key, string value, CancellationToken cancellation)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
            var written = await _keys.PutAsync(put, cancellationToken: cancellation);
            return (long)written.Header.RaftTerm;
        }

        public async Task<IEnumerable<string>> Keys(CancellationToken cancellation)
        {
            // A zero byte for both ends stands for all keys.
            var all = ByteString.CopyFrom(0);
            var range = new RangeRequest
            {
                Key = all,
                RangeEnd = all,
                KeysOnly = true,
            };
            var found = await _keys.RangeAsync(range, cancellationToken: cancellation);
            return found.Kvs.Select(e => e.Key.ToStringUtf8());
        }

        public async Task<StatusResponse> Status(CancellationToken cancellation) =>
            await new Maintenance.MaintenanceClient(_channel).StatusAsync(
                new StatusRequest(),
                cancellationToken: cancellation
            );

        public void Dispose() => _channel.Dispose();
    }
}
