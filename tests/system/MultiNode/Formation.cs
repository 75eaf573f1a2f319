using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Failover.Core.Consensus;
using Failover.Core.Store;
using Failover.Node.Api;
using Failover.Node.Routing;

namespace Failover.MultiNode;

/// <summary>A <see cref="TestFormation"/> with a probe on each running node. Nodes that exit stay down, for the spec to inspect.</summary>
internal sealed class Formation : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, NodeProbe> _probes = new();
    private readonly MultiNodeSpec _spec;
    private readonly TestFormation _nodes;

    private Formation(MultiNodeSpec spec, TestFormation nodes, FormationPlan plan) =>
        (_spec, _nodes, Plan) = (spec, nodes, plan);

    public static PartitionId P0 { get; } = new(0);

    /// <summary>A change applies to the nodes that start afterwards.</summary>
    public FormationPlan Plan
    {
        get;
        set => (field, _nodes.Options) = (value, value.ToOptions());
    }

    public IEnumerable<string> Names => _nodes.Nodes.Select(node => node.Name);

    public IEnumerable<string> Running => Names.Where(node => _nodes[node].IsRunning);

    public RunningNode this[string node] => _nodes[node].Run;

    /// <summary>The newest committed state that a running node knows.</summary>
    public FormationState State =>
        _probes.Values.Select(probe => probe.State).OfType<FormationState>().MaxBy(state => state.Version)
        ?? throw new InvalidOperationException("no node knows a state");

    public View View => ViewOf(P0);

    public string Primary => View.Primary.Node.Value;

    /// <summary>The one other in-sync replica of partition 0.</summary>
    public string Standby => View.InSync.Single(r => r != View.Primary).Node.Value;

    public View ViewOf(PartitionId partition) => State.ViewOf(partition)!;

    public NodeProbe ProbeOf(string node) => _probes[node];

    public ImmutableArray<string> AlarmsOf(string node) => this[node].Service.Current.Alarms;

    /// <summary>Subscribes probes to nodes that have bootstrapped, and takes ownership of the nodes.</summary>
    public static async Task<Formation> Attach(MultiNodeSpec spec, TestFormation nodes, FormationPlan plan)
    {
        var formation = new Formation(spec, nodes, plan);
        try
        {
            await formation.StartAll();
            await formation.ExpectState("the first state", _ => true);
            return formation;
        }
        catch
        {
            await formation.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts every node that is not running.</summary>
    public Task StartAll() => Task.WhenAll(Names.Select(Start));

    public async Task Start(string node)
    {
        if (_probes.ContainsKey(node))
            return;
        // Created first, so that nothing delays the subscription.
        var probe = new NodeProbe(_spec);
        await _nodes[node].StartAsync().ConfigureAwait(false);
        probe.Subscribe(this[node].System);
        _probes[node] = probe;
    }

    /// <summary>Starts a client of the node that writes one key after the other.</summary>
    public Writer StartWriter(string via) => new(this, via, _spec.CreateTestProbe());

    /// <summary>Starts a second node with the same name, other ports and an empty directory.</summary>
    public Task<RunningNode> StartTwin(string node) =>
        _nodes[node]
            .Launch(
                $"failover.data-dir = \"{_nodes[node].DataDirectory}-twin\"",
                $"akka.remote.dot-netty.tcp.port = {FreePort.Take()}",
                "failover.probe.port = 0",
                "failover.http.port = 0"
            );

    public string DirectoryOf(string node) => _nodes[node].DataDirectory;

    public string AddressOf(string node) => _nodes[node].Address;

    /// <summary>The setting that gives a node one more seed than its formation's.</summary>
    public string SeedsWith(string address) =>
        $"akka.cluster.seed-nodes = [\"{string.Join("\", \"", Names.Select(AddressOf).Append(address))}\"]";

    public Task Kill(string node) => Detach(node).KillAsync();

    public Task Stop(string node) => Detach(node).StopAsync();

    /// <summary>Deletes the data directory of a node that is not running.</summary>
    public void LoseDisk(string node) => Directory.Delete(_nodes[node].DataDirectory, recursive: true);

    /// <summary>Expects the state of every running node to meet the condition.</summary>
    public Task ExpectState(string description, Func<FormationState, bool> condition) =>
        Task.WhenAll(_probes.Select(node => node.Value.ExpectState($"{node.Key}: {description}", condition)));

    /// <summary>Expects partition 0 to get a primary in a later epoch.</summary>
    public Task ExpectEpochAfter(Epoch epoch) =>
        ExpectState($"an epoch after {epoch}", state => state.ViewOf(P0)?.Epoch > epoch);

    /// <summary>Expects a node to exit by itself.</summary>
    public async Task ExpectExit(RunningNode node)
    {
        var (probe, guardian) = (_spec.CreateTestProbe(), ((ExtendedActorSystem)node.System).Guardian);
        await probe.WatchAsync(guardian);
        await probe.ExpectTerminatedAsync(guardian);
        await node.System.WhenTerminated.WaitAsync(Journal.Timeout);
    }

    /// <summary>Waits until the running nodes know the same state, in which all running data nodes are in sync.</summary>
    public Task AwaitInSync() =>
        _spec.AwaitAssertAsync(() =>
        {
            var (state, data) = (State, Running.Where(node => _nodes[node].HasData).Order().ToArray());
            Assert.All(_probes.Values, probe => Assert.Equal(state.Version, probe.State?.Version));
            Assert.All(state.Views.Values, view => Assert.Equal(data, view.InSync.Select(r => r.Node.Value).Order()));
        });

    /// <summary>
    /// Waits until all running nodes see each other as members of the Akka.NET cluster. The bootstrap does not wait for that, but a
    /// leave and a move of the Monitor need it.
    /// </summary>
    public Task AwaitMembers() =>
        _spec.AwaitAssertAsync(() =>
        {
            var clusters = Running.Select(node => Cluster.Get(this[node].System)).ToArray();
            foreach (var cluster in clusters)
            {
                var up = cluster.State.Members.Where(m => m.Status == MemberStatus.Up).Select(m => m.Address);
                Assert.Empty(clusters.Select(each => each.SelfAddress).Except(up));
            }
        });

    /// <summary>Waits until the Monitor singleton runs and could move.</summary>
    /// <returns>Its node.</returns>
    public async Task<string> AwaitMonitor()
    {
        await AwaitMembers();
        var monitor = "";
        await _spec.AwaitAssertAsync(() =>
            monitor = Assert.Single(Running, node => ProbeOf(node).Observed(node)?.Report is { Monitoring: true })
        );
        return monitor;
    }

    public Task<WriteDone> Put(string via, string key, string value, ClientStamp? session = null) =>
        Write(via, new Command.Put(key, value), session);

    public async Task<WriteDone> Write(string via, Command command, ClientStamp? session = null)
    {
        var answer = await this[via]
            .Service.Write(command, session, RequestTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Value ?? throw Refused($"writing through {via}", answer.Refusal);
    }

    public async Task<string?> Get(string via, string key)
    {
        var answer = await this[via]
            .Service.Read(key, stale: false, RequestTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Refusal is { } refusal ? throw Refused($"reading {key}", refusal) : answer.Value?.Json.ToString();
    }

    /// <summary>The whole map as <c>primary</c>, <c>standby</c> or one node holds it.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> Map(string replica)
    {
        var answer = await this[Running.First()]
            .Service.ReadAll(replica, RequestTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Value?.ToImmutableSortedDictionary(
            e => $"{e.Key}",
            e => $"{e.Value.Json}",
            StringComparer.Ordinal
        ) ?? throw Refused($"reading the map of {replica}", answer.Refusal);
    }

    public Task<ServiceResult<OperationDone>> Operate(string via, Operation operation) =>
        this[via].Service.Admin.Operate(operation, RequestTimeout, CancellationToken.None);

    /// <summary>Waits until the map, as each of the replicas holds it, has exactly these entries.</summary>
    public async Task AwaitEntries(IEnumerable<KeyValuePair<string, string>> entries, params string[] replicas)
    {
        var expected = entries.ToImmutableSortedDictionary(StringComparer.Ordinal);
        foreach (var replica in replicas)
            await _spec.AwaitConditionAsync($"{replica} holds {expected.Count} entries", async () =>
                (await Map(replica)).SequenceEqual(expected)
            );
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    private static InvalidOperationException Refused(string what, RequestError? refusal) =>
        new($"{what} was refused: {refusal}");

    private TestNode Detach(string node)
    {
        _probes.TryRemove(node, out _);
        return _nodes[node];
    }
}
