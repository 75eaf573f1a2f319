using Akka.Cluster;
using Failover.Core.Consensus;
using Failover.Core.Store;
using Failover.Node.Api;
using Failover.Node.Routing;

namespace Failover.MultiNode;

/// <summary>A <see cref="TestFormation"/> with access to the nodes' internals. Nodes that exit stay down, for the spec to inspect.</summary>
internal sealed class Formation : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly TestFormation _nodes;

    private Formation(TestFormation nodes, FormationPlan plan) => (_nodes, Plan) = (nodes, plan);

    public static PartitionId P0 { get; } = new(0);

    /// <summary>A change applies to the nodes that start afterwards.</summary>
    public FormationPlan Plan
    {
        get;
        set => (field, _nodes.Options) = (value, value.ToOptions());
    }

    public Journal Journal => _nodes.Journal;

    public IEnumerable<string> Names => _nodes.Nodes.Select(node => node.Name);

    public IEnumerable<string> Running => Names.Where(node => _nodes[node].IsRunning);

    public RunningNode this[string node] => _nodes[node].Run;

    /// <summary>The newest committed state that a running node knows.</summary>
    public FormationState State => Journal.State ?? throw new InvalidOperationException($"no state yet\n{Journal}");

    public View View => ViewOf(P0);

    public string Primary => View.Primary.Node.Value;

    /// <summary>The one other in-sync replica of partition 0.</summary>
    public string Standby => View.InSync.Single(r => r != View.Primary).Node.Value;

    /// <summary>The node that the Monitor singleton runs on.</summary>
    public string? Monitor =>
        Running.FirstOrDefault(n => Journal.Observed(new(n), new(n))?.Report is { Monitoring: true });

    public View ViewOf(PartitionId partition) => State.ViewOf(partition)!;

    /// <inheritdoc cref="TestFormation.Bootstrap"/>
    public static async Task<Formation> Found(FormationPlan? plan = null, bool atOnce = false)
    {
        plan ??= new FormationPlan();
        var nodes = new TestFormation(plan.ToOptions()) { Supervises = false };
        return new Formation(await nodes.Bootstrap(atOnce).ConfigureAwait(false), plan);
    }

    /// <summary>Starts every node that is not running.</summary>
    public Task StartAll() => Task.WhenAll(Names.Select(Start));

    public Task Start(string node) => _nodes[node].StartAsync();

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

    public Task Kill(string node) => _nodes[node].KillAsync();

    public Task Stop(string node) => _nodes[node].StopAsync();

    /// <summary>Deletes the data directory of a node that is not running.</summary>
    public void LoseDisk(string node) => Directory.Delete(_nodes[node].DataDirectory, recursive: true);

    public Task Until(string what, Func<bool> holds) => _nodes.WaitUntilAsync(what, holds);

    public Task Until(string what, Func<Task<bool>> holds) => _nodes.WaitUntilAsync(what, holds);

    public Task UntilAllInSync() => _nodes.WaitUntilInSyncAsync();

    /// <summary>Waits until partition 0 has a primary in a later epoch than this.</summary>
    public Task UntilLedAfter(Epoch epoch) =>
        Until($"a primary leads after epoch {epoch}", () => Journal.State?.ViewOf(P0)?.Epoch > epoch);

    /// <summary>Waits until a node has ended by itself.</summary>
    public async Task UntilEnded(RunningNode host)
    {
        try
        {
            await host.System.WhenTerminated.WaitAsync(Journal.Timeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"the node never ended\n{Journal}");
        }
    }

    /// <summary>
    /// Waits until all know each other as members: a formation is founded before that, but nobody can leave what it has not
    /// joined, nor can a Monitor move to where the membership has not come.
    /// </summary>
    public Task UntilAllAreMembers() => Until("all are members", () =>
        {
            var addresses = Running.Select(n => Cluster.Get(this[n].System).SelfAddress).ToArray();
            // Looked up rather than heard: what happened before a node's witness listened, nobody tells again.
            return Running.All(n =>
                addresses.All(a =>
                    Cluster.Get(this[n].System).State.Members.Any(m => m.Address == a && m.Status == MemberStatus.Up)
                )
            );
        });

    /// <summary>Waits until a Monitor runs that could move, and tells where.</summary>
    public async Task<string> UntilMonitored()
    {
        await UntilAllAreMembers().ConfigureAwait(false);
        await Until("a Monitor runs", () => Monitor is not null).ConfigureAwait(false);
        return Monitor!;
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
        this[via].Service.Operate(operation, RequestTimeout, CancellationToken.None);

    /// <summary>Waits until the map, as each of the replicas holds it, has exactly these entries.</summary>
    public async Task UntilHeldBy(IEnumerable<KeyValuePair<string, string>> entries, params string[] replicas)
    {
        var expected = entries.ToImmutableSortedDictionary(StringComparer.Ordinal);
        foreach (var replica in replicas)
            await Until($"{replica} holds {expected.Count} entries", async () =>
                    (await Map(replica).ConfigureAwait(false)).SequenceEqual(expected)
                )
                .ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    private InvalidOperationException Refused(string what, RequestError? refusal) =>
        new($"{what} was refused: {refusal}\n{Journal}");
}
