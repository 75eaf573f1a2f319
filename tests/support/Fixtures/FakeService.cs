using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Failover.Core.Store;
using Failover.Node.Feed;

namespace Failover.Fixtures;

/// <summary>A node without actors: one map in memory, answers and snapshots as the test sets them.</summary>
internal sealed class FakeService : INodeService, IAdminService
{
    private readonly Lock _gate = new();
    private readonly FedMap _map = new(new ChangeFeed(TimeProvider.System));
    private readonly List<Action<NodeEvent>> _observers = [];

    public NodeId Self { get; init; } = new("app1");

    public NodeSnapshot Current
    {
        get
        {
            var now = field;
            if (Next.TryDequeue(out var next))
                field = next;
            return now;
        }
        set;
    } = Formations.Serving();

    public IAdminService Admin => this;

    public ServiceResult<MembersDocument> Members { get; set; } =
        new RequestError(RefusalReason.NoPrimary, "not known");

    public ServiceResult<RecoveryPlan> Recovery { get; set; } = RecoveryPlan.NotNeeded;

    /// <summary>What <see cref="Current"/> is after each look at it.</summary>
    public ConcurrentQueue<NodeSnapshot> Next { get; } = [];

    public ChangeFeed Feed => _map.Feed;

    public Task<ServiceResult<Watcher>> Watch(KeyFilter filter, TimeSpan timeout, CancellationToken cancellation) =>
        Task.FromResult<ServiceResult<Watcher>>(new Watcher(new FakeSources(Feed), Feed.Time, filter, default, 1));

    public Topology? Topology { get; set; }

    public bool HasMajority => !IsIsolated;

    public bool IsIsolated { get; set; }

    public string Reached { get; set; } = "0:0";

    public string? ReachedIn(PartitionId partition) => $"{partition}/2=9:9";

    /// <summary>When set, what every request is refused with.</summary>
    public RequestError? Refusal { get; set; }

    /// <summary>When set, thrown by every request.</summary>
    public Exception? Failure { get; set; }

    /// <summary>When set, a read waits for it, or for the reader to leave.</summary>
    public TaskCompletionSource? Hold { get; set; }

    /// <summary>Done when a held read was given up by its reader.</summary>
    public TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Done when a read has begun to wait.</summary>
    public TaskCompletionSource Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>When set, called as a write comes in.</summary>
    public Action? BeforeWrite { get; set; }

    public Command? LastCommand { get; private set; }

    public ClientStamp? LastSession { get; private set; }

    public TimeSpan LastTimeout { get; private set; }

    public bool LastStale { get; private set; }

    public string? LastReplica { get; private set; }

    public Operation? LastOperation { get; private set; }
    public string? LastOperator { get; private set; }

    /// <summary>Told to every new observer before <see cref="Observe"/> returns.</summary>
    public ImmutableArray<NodeEvent> Backlog { get; set; } = [];

    public int Observers
    {
        get
        {
            lock (_gate)
                return _observers.Count;
        }
    }

    /// <summary>When set, replaces the single map for reads and writes, and executes Redis commands.</summary>
    public FakePrimaries? Primaries { get; init; }

    public ActorLoop? Loop { get; init; }

    /// <summary>It learns the formation's state right after it has routed one request without it.</summary>
    public bool JoinsAfterRouting { get; set; }

    public int KnownPartitions
    {
        get
        {
            if (!JoinsAfterRouting)
                return Primaries?.Count ?? Math.Max(1, Current.Partitions.Length);
            JoinsAfterRouting = IsStarting = false;
            return 0;
        }
    }

    public bool HasJoined => !IsStarting;

    /// <summary>It learns the formation's state only when somebody waits for that.</summary>
    public bool IsStarting { get; set; }

    public Task StateKnown
    {
        get
        {
            IsStarting = false;
            return Task.CompletedTask;
        }
    }

    public void Put(string key, string json) => Apply(new Command.Put(key, json));

    public StoredValue? Find(Bytes key)
    {
        lock (_gate)
            return Primaries is null ? _map.Find(key) : Primaries.Find(key);
    }

    /// <summary>This node is the primary of partition 0.</summary>
    public Bytes? TryRead(PartitionId partition, Command.Execute read)
    {
        LocalReads++;
        return Refusal is null && partition.Value == 0 ? Run(partition, read) : default(Bytes?);
    }

    public int LocalReads { get; private set; }

    public Failover.Redis.Routing.Requester? LastRequester { get; private set; }

    /// <summary>While set, requests wait here, as in a router without a primary.</summary>
    public System.Threading.Channels.Channel<Action>? Unsent { get; set; }

    public void Execute(
        PartitionId partition,
        Command command,
        TimeSpan timeout,
        Action<ServiceResult<Bytes>> done,
        Failover.Redis.Routing.Requester? requester = null
    )
    {
        LastRequester = requester;
        if (Unsent?.Writer.TryWrite(() => Loop!.Post(Send)) != true)
            Loop!.Post(Send);

        void Send()
        {
            if (requester is { IsBlocked: true } && requester.HasLeft())
                done(new RequestError(RefusalReason.NoPrimary, "the client has disconnected"));
            else if (Refusal is { } refusal)
                done(refusal);
            else if (Failover.Redis.Execution.Polls.IsPoll(command))
                Primaries!.Poll(partition, (Command.Execute)command, reply => done(reply));
            else if (Failover.Redis.Execution.Polls.TicketOf(command) is { } ticket)
                Primaries!.SubmitInTurn(partition, ticket, () => done(Run(partition, command)));
            else
                done(Run(partition, command));
        }
    }

    public Task<ServiceResult<KeyPage>> ListKeys(PartitionId partition, Command.ListKeys request, TimeSpan timeout) =>
        Task.FromResult<ServiceResult<KeyPage>>(KeyPage.Decode(Run(partition, request)));

    public async Task<(long Keys, long Expiring)[]> CountLocal(int[] partitions)
    {
        var counts = new (long Keys, long Expiring)[Databases.Count];
        foreach (var partition in partitions)
        {
            for (var i = 0; i < counts.Length; i++)
            {
                var page = (await ListKeys(new(partition), new(i, 0, 0), default)).Value;
                counts[i] = (counts[i].Keys + page?.Count ?? 0, counts[i].Expiring + page?.Expiring ?? 0);
            }
        }
        return counts;
    }

    private Bytes Run(PartitionId partition, Command command) =>
        ((CommandResult.Reply)(Primaries?.Run(partition, command) ?? _map.Apply(command))).Bytes;

    private CommandResult? Apply(Command command) => Primaries is null ? _map.Apply(command) : Primaries.Write(command);

    public Task<ServiceResult<WriteDone>> Write(
        Command command,
        ClientStamp? session,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (LastCommand, LastSession, LastTimeout) = (command, session, timeout);
        if (Failure is { } failure)
            return Task.FromException<ServiceResult<WriteDone>>(failure);
        if (Refusal is { } refusal)
            return Task.FromResult<ServiceResult<WriteDone>>(refusal);
        BeforeWrite?.Invoke();
        lock (_gate)
        {
            return Task.FromResult<ServiceResult<WriteDone>>(
                Apply(command) is { } result
                    ? new WriteDone(result, new Epoch(3))
                    : new RequestError(RefusalReason.Conflict, "several partitions")
            );
        }
    }

    public async Task<ServiceResult<StoredValue?>> Read(
        Bytes key,
        bool stale,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (LastStale, LastTimeout) = (stale, timeout);
        if (Failure is { } failure)
            throw failure;
        if (Hold is { } hold)
        {
            Held.TrySetResult();
            try
            {
                await hold.Task.WaitAsync(cancellation);
            }
            catch (OperationCanceledException)
            {
                Left.TrySetResult();
                throw;
            }
        }
        return Refusal is { } refusal
            ? new ServiceResult<StoredValue?>(null, refusal)
            : new ServiceResult<StoredValue?>(Find(key), null);
    }

    public Task<ServiceResult<StoredMap>> ReadAll(string replica, TimeSpan timeout, CancellationToken cancellation)
    {
        (LastReplica, LastTimeout) = (replica, timeout);
        return Task.FromResult<ServiceResult<StoredMap>>(Refusal is { } refusal ? refusal : _map.Snapshot());
    }

    /// <summary>When set, replaces the single map.</summary>
    public StoredMap[]? Partitions { get; set; }

    public IReadOnlyList<SnapshotGroup> SnapshotGroups { get; set; } = [];

    public async Task<ServiceResult<(StoredValue? Value, StoredMap? Large)>> Find(
        Bytes key,
        bool stale,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var (value, refusal) = await Read(key, stale, timeout, cancellation);
        return new((value, null), refusal);
    }

    public async Task<ServiceResult<StoredMap[]>> ReadPartitions(
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var (map, refusal) = await ReadAll(replica, timeout, cancellation);
        return new(Partitions ?? [map!], refusal);
    }

    public async IAsyncEnumerable<ServiceResult<StoredMap>> ReadInPieces(
        string replica,
        PartitionId[] partitions,
        TimeSpan timeout,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var (all, refusal) = await ReadPartitions(replica, timeout, cancellation);
        foreach (var partition in partitions)
            yield return new(all![partition.Value], refusal);
    }

    public Task<ServiceResult<OperationDone>> Operate(
        Operation operation,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (LastOperation, LastOperator, LastTimeout) = (operation with { By = null }, operation.By, timeout);
        return Task.FromResult<ServiceResult<OperationDone>>(
            Refusal is { } refusal ? refusal : new OperationDone(13, new Epoch(4), new NodeId("app2"), "done")
        );
    }

    public void PublishCounters(Core.Voting.NodeCounters counters) { }

    public Task<ServiceResult<int>> CountPartitions(TimeSpan timeout, CancellationToken cancellation) =>
        Task.FromResult<ServiceResult<int>>(KnownPartitions);

    public IDisposable Observe(Action<NodeEvent> observer)
    {
        lock (_gate)
            _observers.Add(observer);
        foreach (var happened in Backlog)
            observer(happened);
        return new Subscription(() =>
        {
            lock (_gate)
                _observers.Remove(observer);
        });
    }

    public void Raise(NodeEvent happened)
    {
        Action<NodeEvent>[] observers;
        lock (_gate)
            observers = [.. _observers];
        foreach (var observer in observers)
            observer(happened);
    }

    private sealed class Subscription(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
