using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Failover.Core.Store;
using Failover.Core.Views;
using Failover.Messages;
using Failover.Node.Api;
using Failover.Node.Routing;

namespace Failover.MultiNode;

/// <summary>Several whole nodes in this process, each with its own ports and its own directory on the disk.</summary>
internal sealed class Formation : IAsyncDisposable
{
    /// <summary>
    /// Patient where patience costs a spec nothing: a machine that is busy with other things must not look like a
    /// failure. A process that ends is noticed at once all the same, because its port refuses.
    /// </summary>
    public static readonly string[] Patient =
    [
        "failover.heartbeat.lease = 3 s",
        "failover.heartbeat.misses = 30",
        "failover.heartbeat.hung-after = 20 s",
        "failover.replication.replica-timeout = 10 s",
        "failover.replication.switchover-timeout = 20 s",
        "akka.cluster.seed-node-timeout = 500 ms",
        "akka.cluster.gossip-interval = 100 ms",
        "akka.cluster.failure-detector.heartbeat-interval = 100 ms",
        "akka.cluster.failure-detector.acceptable-heartbeat-pause = 2 s",
        "akka.cluster.split-brain-resolver.stable-after = 500 ms",
    ];

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-").FullName;
    private readonly Dictionary<string, (int Remoting, int Probe)> _ports;
    private readonly ConcurrentDictionary<string, RunningNode> _running = new();

    private Formation(FormationPlan plan)
    {
        Plan = plan;
        _ports = Names.ToDictionary(n => n, _ => (FreePort.Take(), FreePort.Take()));
    }

    public static PartitionId P0 { get; } = new(0);

    /// <summary>What counts for the nodes that are started from now on.</summary>
    public FormationPlan Plan { get; set; }

    public Journal Journal { get; } = new();

    public IEnumerable<string> Names => Plan.MonitorNames.Concat(Plan.AppNames);

    public IEnumerable<string> Running => _running.Keys;

    public RunningNode this[string node] => _running[node];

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

    /// <summary>Starts all nodes of a new formation and waits until every data node is in sync.</summary>
    /// <param name="atOnce">Otherwise the Monitor comes last, so that it need not found the formation without a slow node.</param>
    public static async Task<Formation> Found(FormationPlan? plan = null, bool atOnce = false)
    {
        var formation = new Formation(plan ?? new FormationPlan());
        try
        {
            if (!atOnce)
                await formation.StartAll([.. formation.Plan.AppNames]).ConfigureAwait(false);
            await formation.StartAll().ConfigureAwait(false);
            await formation.UntilAllInSync().ConfigureAwait(false);
            return formation;
        }
        catch
        {
            await formation.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Starts every node that does not run.</summary>
    public Task StartAll() => StartAll(Names.Except(Running).ToArray());

    public Task Start(string node) => Add(StartProcess(node));

    /// <summary>Starts a second process with the configuration of a node, but for its ports and its directory, which is empty.</summary>
    public async Task<RunningNode> StartTwin(string node) =>
        (await StartProcess(node, (FreePort.Take(), FreePort.Take()), $"twin-of-{node}").ConfigureAwait(false)).Host;

    /// <summary>Where a node's remoting listens.</summary>
    public string AddressOf(string node) => $"{Plan.Scheme}://{ActorNames.System}@127.0.0.1:{_ports[node].Remoting}";

    /// <summary>The process ends from one moment to the next: nothing is handed over, nobody is told.</summary>
    public async Task Kill(string node)
    {
        var host = Remove(node, "killed");
        await host.System.Terminate().ConfigureAwait(false);
        await host.App.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The disk of a node that does not run is lost.</summary>
    public void LoseDisk(string node) => Directory.Delete(Path.Combine(_directory, node), recursive: true);

    public async Task Stop(string node)
    {
        var host = Remove(node, "stopped");
        await host.App.StopAsync().ConfigureAwait(false);
        await host.App.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Waits until the condition holds.</summary>
    public Task Until(string what, Func<bool> holds) => Journal.Until(what, () => Task.FromResult(holds()));

    public Task Until(string what, Func<Task<bool>> holds) => Journal.Until(what, holds);

    /// <summary>Waits until every running data node is in sync, in every partition, and all running nodes know it.</summary>
    public Task UntilAllInSync()
    {
        var apps = Plan.AppNames.Where(_running.ContainsKey).Select(n => new NodeId(n)).ToArray();
        return Until(
            $"[{string.Join(", ", apps)}] are in sync",
            () =>
                Running.All(n =>
                    Journal.StateAt(new(n)) is { } state
                    && state.Version == State.Version
                    && state.Views.Values.All(v => v.InSync.Select(r => r.Node).SequenceEqual(apps))
                )
        );
    }

    /// <summary>Waits until partition 0 has a primary in a later epoch than this.</summary>
    public Task UntilLedAfter(Epoch epoch) =>
        Until($"a primary leads after epoch {epoch}", () => Journal.State?.ViewOf(P0)?.Epoch > epoch);

    /// <summary>Waits until a node has ended by itself.</summary>
    public async Task UntilEnded(RunningNode host)
    {
        try
        {
            await host.System.WhenTerminated.WaitAsync(Journal.Patience).ConfigureAwait(false);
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
    public Task UntilAllAreMembers() =>
        Until(
            "all are members",
            () =>
            {
                var addresses = Running.Select(n => Cluster.Get(this[n].System).SelfAddress).ToArray();
                // Looked up rather than heard: what happened before a node's witness listened, nobody tells again.
                return Running.All(n =>
                    addresses.All(a =>
                        Cluster
                            .Get(this[n].System)
                            .State.Members.Any(m => m.Address == a && m.Status == MemberStatus.Up)
                    )
                );
            }
        );

    /// <summary>Waits until a Monitor runs that could move, and tells where.</summary>
    public async Task<string> UntilMonitored()
    {
        await UntilAllAreMembers().ConfigureAwait(false);
        await Until("a Monitor runs", () => Monitor is not null).ConfigureAwait(false);
        return Monitor!;
    }

    public async Task<WriteDone> Put(string via, string key, string value, ClientStamp? session = null)
    {
        var answer = await this[via]
            .Service.Write(new Command.Put(key, value), session, RequestTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Value ?? throw Refused($"writing {key}", answer.Refusal);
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

    public Task<ServiceAnswer<OperationDone>> Operate(string via, Operation operation) =>
        this[via].Service.Operate(operation, RequestTimeout, CancellationToken.None);

    /// <summary>Waits until the map, as each of the replicas holds it, has exactly these entries.</summary>
    public async Task UntilHeldBy(IEnumerable<KeyValuePair<string, string>> entries, params string[] replicas)
    {
        var expected = entries.ToImmutableSortedDictionary(StringComparer.Ordinal);
        foreach (var replica in replicas)
            await Until(
                    $"{replica} holds {expected.Count} entries",
                    async () => (await Map(replica).ConfigureAwait(false)).SequenceEqual(expected)
                )
                .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Running.ToArray())
            await Kill(node).ConfigureAwait(false);
        Directory.Delete(_directory, recursive: true);
    }

    private Task StartAll(string[] nodes) => Task.WhenAll(nodes.Select(StartProcess).ToArray().Select(Add));

    private InvalidOperationException Refused(string what, Refusal? refusal) =>
        new($"{what} was refused: {refusal}\n{Journal}");

    private Task<(string, RunningNode Host)> StartProcess(string node) => StartProcess(node, _ports[node], node);

    private async Task<(string, RunningNode Host)> StartProcess(
        string node,
        (int Remoting, int Probe) ports,
        string directory
    )
    {
        var seeds = string.Join(", ", Names.Select(AddressOf).Concat(Plan.MoreSeeds).Select(seed => $"\"{seed}\""));
        var role = Plan.AppNames.Contains(node) ? NodeInfo.DataRole : NodeInfo.MonitorRole;
        string[] own =
        [
            $"failover.node = {node}",
            $"failover.voters = [{string.Join(", ", Names)}]",
            $"failover.data-dir = {Path.Combine(_directory, directory)}",
            $"akka.remote.dot-netty.tcp.port = {ports.Remoting}",
            $"failover.probe.port = {ports.Probe}",
            $"akka.cluster.roles = [{role}]",
            $"akka.cluster.seed-nodes = [{seeds}]",
        ];
        // Several nodes start at once: none may hold up another one's thread.
        var host = await Task.Run(() => RunningNode.Start(Plan.Configure, [.. Patient, .. own, .. Plan.Settings]))
            .ConfigureAwait(false);
        return (node, host);
    }

    private async Task Add(Task<(string Name, RunningNode Host)> starting)
    {
        var (name, host) = await starting.ConfigureAwait(false);
        var (node, journal) = (new NodeId(name), Journal);
        host.System.ActorOf(Props.Create(() => new Witness(node, journal)), "witness");
        journal.Note($"— {name} started");
        _running[name] = host;
    }

    private RunningNode Remove(string node, string how)
    {
        Journal.Note($"— {node} is {how}");
        _running.TryRemove(node, out var host);
        Journal.Forget(new(node));
        return host!;
    }
}
