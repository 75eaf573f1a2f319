using Failover.Core.Replication;
using Failover.Node.Feed;
using Failover.Node.Metrics;
using Failover.Node.Routing;
using Failover.Node.Services;
using Failover.Redis.Routing;

namespace Failover.Node.Api;

/// <summary>Executes clients' reads and writes through the node's actors, and reports the node's status.</summary>
internal sealed class NodeService(NodeContext context, RouterClient router, NodeObserver observer) : INodeService
{
    /// <summary>A client that numbers its own requests may have this many in flight.</summary>
    private const int ClientWindow = 128;

    private readonly TopologyCache _topology = new(context);
    private readonly ActorLoop _loop = LoopDispatcher.LoopOf(context.System, LoopDispatcher.Data);
    private readonly MapReader _maps = new(context, router);

    public NodeId Self => context.Self;

    public required IAdminService Admin { get; init; }

    public Sites.SiteService? Sites { get; init; }

    public ReplicaSources Sources { get; } = new(context);

    public NodeSnapshot Current => NodeSnapshotBuilder.Of(context);

    public string Reached => context.Positions.Mark(context.NodeStatus.Count);

    public string? ReachedIn(PartitionId partition) =>
        context.NodeStatus.Count > LogPositions.MaxInOneMark && HasJoined
            ? context.Positions.Mark(partition, context.NodeStatus.Count)
            : null;

    public Topology? Topology => _topology.Current;

    public required IsolationDetector Isolation { private get; init; }

    public bool HasMajority => Isolation.HasMajority;

    public bool IsIsolated => Isolation.IsIsolated;

    public bool HasJoined => context.StateCache.State is not null;

    public Task StateKnown => context.StateCache.StateKnown;

    public int KnownPartitions => context.StateCache.Partitions ?? 0;

    public IReadOnlyList<SnapshotGroup> SnapshotGroups => MemoryWatch.SnapshotGroups(context);

    public void PublishCounters(Core.Voting.NodeCounters counters) => context.NodeStatus.Counters = counters;

    public IDisposable Observe(Action<NodeEvent> subscriber) => observer.Subscribe(subscriber);

    public Task<ServiceResult<int>> CountPartitions(TimeSpan timeout, CancellationToken cancellation) =>
        router.CountPartitions(timeout, cancellation);

    public async Task<ServiceResult<Watcher>> Watch(KeyFilter filter, TimeSpan timeout, CancellationToken cancellation)
    {
        var (partitions, refusal) = await CountPartitions(timeout, cancellation).ConfigureAwait(false);
        if (refusal is not null)
            return refusal;
        return new Watcher(Sources, context.Feed.Time, filter, context.StateCache.Formation, partitions);
    }

    public Bytes? TryRead(PartitionId partition, Command.Execute read)
    {
        var trace = RequestTrace.Begin();
        trace?.Attempt(context.Self);
        var outcome = context.Local.Replicas[partition.Value]?.TryRead(read);
        if (outcome is not RequestOutcome.Written { Result: CommandResult.Reply reply })
            return default(Bytes?);
        trace?.End(RequestKind.Read, partition, new RoutingResult.Outcome(outcome));
        return reply.Bytes;
    }

    public void Execute(
        PartitionId partition,
        Command command,
        TimeSpan timeout,
        Action<ServiceResult<Bytes>> done,
        Requester? requester = null
    ) => router.Execute(partition, command, timeout, done, requester);

    public async Task<ServiceResult<KeyPage>> ListKeys(
        PartitionId partition,
        Command.ListKeys request,
        TimeSpan timeout
    )
    {
        var done = new TaskCompletionSource<ServiceResult<Bytes>>(TaskCreationOptions.RunContinuationsAsynchronously);
        router.Execute(
            partition,
            request,
            timeout,
            done.SetResult,
            term: RouterClient.TermOf(TermDispatcher.CurrentFence)
        );
        var (page, refusal) = await done.Task.ConfigureAwait(false);
        return refusal is null ? KeyPage.Decode(page) : refusal;
    }

    public Task<(long Keys, long Expiring)[]> CountLocal(int[] partitions)
    {
        var done = new TaskCompletionSource<(long, long)[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post(() =>
        {
            var counts = new (long Keys, long Expiring)[Databases.Count];
            foreach (var replica in partitions.Select(partition => context.Local.Replicas[partition]))
            {
                for (var i = 0; i < counts.Length && replica?.CountKeys(i) is var (keys, expiring); i++)
                    counts[i] = (counts[i].Keys + keys, counts[i].Expiring + expiring);
            }
            done.SetResult(counts);
        });
        return done.Task;
    }

    public async Task<ServiceResult<WriteDone>> Write(
        Command command,
        ClientStamp? session,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (timeout, var unroutable) = await router.UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
            return unroutable;
        if (PartitionOf(command) is not { } partition)
            return new RequestError(
                RefusalReason.Conflict,
                "the update's keys span multiple partitions; keys that share a {tag} share a partition"
            );
        var stamp = session is null
            ? null
            : new SessionStamp(
                session.Client,
                session.Request,
                Math.Max(0, session.Request - ClientWindow),
                session.SinceIn(partition)
            );
        var fence = TermDispatcher.CurrentFence;
        if (fence is { IsOver: true })
            return new RequestError(RefusalReason.Conflict, $"the service's term in epoch {fence.Epoch} is over");
        var result = await router
            .Submit(
                new Submission(RequestKind.Write, partition, timeout, e => new Request.Write(
                    e.Id,
                    partition,
                    command,
                    e.Stamp
                )
                {
                    Term = RouterClient.TermOf(fence),
                    Deadline = e.AttemptDeadline,
                })
                {
                    Stamp = stamp,
                    Size = command.Size,
                },
                fence,
                cancellation
            )
            .ConfigureAwait(false);
        return result switch
        {
            // The node's own session was evicted, so it cannot be proved that no earlier attempt was executed.
            { Value: RequestOutcome.Written { Result: CommandResult.SessionExpired } } when session is null =>
                new RequestError(
                    RefusalReason.NoPrimary,
                    "the client session was evicted by other writers while this write was in flight: it may or may not have been executed"
                ),
            { Value: RequestOutcome.Written { Result: CommandResult.SessionExpired } } => new RequestError(
                RefusalReason.SessionExpired,
                $"the result of request {session!.Request} of client '{session.Client}' is no longer stored: it was not executed now, but may have been executed earlier"
            ),
            { Value: RequestOutcome.Written { Result: CommandResult.RequestReused } } => new RequestError(
                RefusalReason.RequestReused,
                $"request number {session?.Request} of client '{session?.Client}' was already used for a different request: nothing was executed; give each request a unique number"
            ),
            { Value: RequestOutcome.Written written } => new WriteDone(written.Result, written.Epoch),
            { Refusal: { } refusal } => refusal,
            _ => throw new InvalidOperationException($"unexpected response to a write: {result.Value}"),
        };
    }

    public async Task<ServiceResult<StoredValue?>> Read(
        Bytes key,
        bool stale,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var ((value, large), refusal) = await Find(key, stale, timeout, cancellation).ConfigureAwait(false);
        return new(large?.Find(key) ?? value, refusal);
    }

    public async Task<ServiceResult<(StoredValue? Value, StoredMap? Large)>> Find(
        Bytes key,
        bool stale,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (timeout, var unroutable) = await router.UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
            return unroutable;
        var partition = HashSlot.PartitionOf(key, router.Partitions);
        if (!stale)
            return await ReadFrom(node: null, partition, key, timeout, cancellation).ConfigureAwait(false);

        // The replica may stop during the read, so fall back to the primary.
        var end = context.Clock.Now + timeout;
        if (Sources.Of(partition.Value).Take(1).ToArray() is [var nearest])
        {
            var maxWait = timeout.AtMost(context.ReplicaTimeout);
            var read = await ReadFrom(nearest, partition, key, maxWait, cancellation).ConfigureAwait(false);
            if (read.Refusal is null)
                return read;
        }

        var left = (end - context.Clock.Now).AtLeast(TimeSpan.Zero);
        return await ReadFrom(node: null, partition, key, left, cancellation).ConfigureAwait(false);
    }

    public async Task<ServiceResult<StoredMap>> ReadAll(
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var (maps, refusal) = await ReadPartitions(replica, timeout, cancellation).ConfigureAwait(false);
        return maps is null ? refusal! : maps.Aggregate((whole, part) => whole.With(part));
    }

    public Task<ServiceResult<StoredMap[]>> ReadPartitions(
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation
    ) => _maps.ReadPartitions(replica, timeout, cancellation);

    public IAsyncEnumerable<ServiceResult<StoredMap>> ReadInPieces(
        string replica,
        PartitionId[] partitions,
        TimeSpan timeout,
        CancellationToken cancellation
    ) => _maps.Read(replica, partitions, spools: true, timeout, cancellation);

    /// <param name="node">Null: the primary, linearizably.</param>
    private async Task<ServiceResult<(StoredValue?, StoredMap?)>> ReadFrom(
        NodeId? node,
        PartitionId partition,
        Bytes key,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var fence = TermDispatcher.CurrentFence;
        var submission = new Submission(RequestKind.Read, partition, timeout, e =>
            node is null
                ? new Request.Read(e.Id, partition, key) { Term = RouterClient.TermOf(fence) }
                : new Request.Peek(e.Id, partition, key)
        )
        {
            Node = node,
        };
        var result = await router.Submit(submission, fence, cancellation).ConfigureAwait(false);
        return result switch
        {
            { Value: RequestOutcome.ReadOne one } => new ServiceResult<(StoredValue?, StoredMap?)>(
                (one.Value, null),
                null
            ),
            { Value: RequestOutcome.ReadMany large } => new ServiceResult<(StoredValue?, StoredMap?)>(
                (null, large.Entries.LiveItems.Any() ? large.Entries : null),
                null
            ),
            { Refusal: { } refusal } => refusal,
            _ => throw new InvalidOperationException($"unexpected response to a read: {result.Value}"),
        };
    }

    /// <summary>The partition that holds all of a command's keys; null if they span several.</summary>
    private PartitionId? PartitionOf(Command command)
    {
        switch (command)
        {
            case Command.Put put:
                return HashSlot.PartitionOf(put.Key, router.Partitions);
            case Command.Delete delete:
                return HashSlot.PartitionOf(delete.Key, router.Partitions);
            case Command.Add add:
                return HashSlot.PartitionOf(add.Key, router.Partitions);
            case Command.Import import:
                return PartitionOf(ImportedItem.ReadAll(import.Items).Select(item => item.Content.Key));
            case Command.Update update:
                return PartitionOf(update.Entries.Select(e => e.Key));
            case Command.Transaction transaction:
                return PartitionOf(
                    transaction.Expected.Select(e => e.Key).Concat(transaction.Changes.Select(e => e.Key))
                );
            default:
                return new PartitionId(0);
        }
    }

    private PartitionId? PartitionOf(IEnumerable<Bytes> keys)
    {
        var partitions = keys.Select(key => HashSlot.PartitionOf(key, router.Partitions)).Distinct().Take(2).ToArray();
        return partitions switch
        {
            [] => new PartitionId(0),
            [var one] => one,
            _ => null,
        };
    }
}
