using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Reads and writes keys, locally or on other nodes.</summary>
internal sealed partial class NodeService
{
    /// <summary>A client that numbers its own requests may have this many in flight.</summary>
    private const int ClientWindow = 128;

    public async Task<ServiceResult<WriteDone>> Write(
        Command command,
        ClientStamp? session,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (timeout, var unroutable) = await UntilRoutable(timeout, cancellation).ConfigureAwait(false);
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
        // A service's term applies only to its own partition: epochs of different partitions are unrelated.
        var term =
            Client.WriteFence.Current.Value is { } own && own.Partition == partition.Value
                ? new Epoch(own.Epoch)
                : (Epoch?)null;
        var answer = await Submit(
                new Submission(RequestKind.Write, partition, timeout, e => new Request.Write(
                    e.Id,
                    partition,
                    command,
                    e.Stamp,
                    term
                )
                {
                    Deadline = e.AttemptDeadline,
                })
                {
                    Stamp = stamp,
                    Size = command.Size,
                },
                cancellation
            )
            .ConfigureAwait(false);
        return answer switch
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
            _ => throw new InvalidOperationException($"unexpected response to a write: {answer.Value}"),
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
        (timeout, var unroutable) = await UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
            return unroutable;
        var partition = HashSlot.PartitionOf(key, Partitions);
        if (!stale)
            return await ReadFrom(node: null, partition, key, timeout, cancellation).ConfigureAwait(false);

        // The replica may stop during the read, so fall back to the primary.
        var end = parts.Clock.Now + timeout;
        if (Sources.Of(partition.Value).Take(1).ToArray() is [var nearest])
        {
            var maxWait = timeout < parts.ReplicaTimeout ? timeout : parts.ReplicaTimeout;
            var read = await ReadFrom(nearest, partition, key, maxWait, cancellation).ConfigureAwait(false);
            if (read.Refusal is null)
                return read;
        }

        var left = (end - parts.Clock.Now).AtLeast(TimeSpan.Zero);
        return await ReadFrom(node: null, partition, key, left, cancellation).ConfigureAwait(false);
    }

    /// <param name="node">Null: the primary, linearizably.</param>
    private async Task<ServiceResult<(StoredValue?, StoredMap?)>> ReadFrom(
        NodeId? node,
        PartitionId partition,
        Bytes key,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var asked = new Submission(RequestKind.Read, partition, timeout, e =>
            node is null ? new Request.Read(e.Id, partition, key) : new Request.Peek(e.Id, partition, key)
        )
        {
            Node = node,
        };
        var answer = await Submit(asked, cancellation).ConfigureAwait(false);
        return answer switch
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
            _ => throw new InvalidOperationException($"unexpected response to a read: {answer.Value}"),
        };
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

    public IReadOnlyList<SnapshotGroup> SnapshotGroups => MemoryWatch.SnapshotGroups(parts);

    public async Task<ServiceResult<StoredMap[]>> ReadPartitions(
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation,
        PartitionId[]? partitions = null
    )
    {
        (timeout, var unroutable) = await UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
            return unroutable;
        var local = replica == "primary" ? await FindLocalCopies(timeout).ConfigureAwait(false) : null;

        // With many small partitions, sequential round trips would take seconds.
        List<StoredMap> maps = [];
        var wanted = partitions ?? Enumerable.Range(0, Partitions).Select(i => new PartitionId(i));
        foreach (var step in wanted.Chunk(Math.Max(1, Partitions / 16)))
        {
            var reads = step.Select(async partition =>
                local is not null
                && await local.CatchUp(partition, cancellation).ConfigureAwait(false)
                && await CopyMap(partition, Self, timeout, cancellation).ConfigureAwait(false) is { Refusal: null } copy
                && !ReferenceEquals(copy.Value, StoredMap.Empty)
                    ? copy
                    : await ReadAll(partition, replica, timeout, cancellation).ConfigureAwait(false)
            );
            foreach (var part in await Task.WhenAll(reads).ConfigureAwait(false))
            {
                if (part.Refusal is { } refusal)
                    return refusal;
                maps.Add(part.Value!);
            }
        }

        return maps.ToArray();
    }

    /// <returns>Null unless there is enough data on this node to be worth a round to the voters.</returns>
    private async Task<LocalCopies?> FindLocalCopies(TimeSpan timeout) =>
        parts.Memory.UsedBy(Core.Memory.MemoryUse.Data) > 1 << 20
        && await ProposeChange(new Change.Confirm(), timeout.AtMost(parts.ReplicaTimeout)).ConfigureAwait(false)
            is { Outcome: ProposalOutcome.Done { State: { } state } }
            ? new LocalCopies(parts, state)
            : null;

    /// <summary>The partition that holds all of a command's keys; null if they span several.</summary>
    private PartitionId? PartitionOf(Command command)
    {
        switch (command)
        {
            case Command.Put put:
                return HashSlot.PartitionOf(put.Key, Partitions);
            case Command.Delete delete:
                return HashSlot.PartitionOf(delete.Key, Partitions);
            case Command.Add add:
                return HashSlot.PartitionOf(add.Key, Partitions);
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
        var partitions = keys.Select(key => HashSlot.PartitionOf(key, Partitions)).Distinct().Take(2).ToArray();
        return partitions switch
        {
            [] => new PartitionId(0),
            [var one] => one,
            _ => null,
        };
    }

    private async Task<ServiceResult<StoredMap>> ReadAll(
        PartitionId partition,
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        switch (replica)
        {
            case "primary":
                var answer = await Submit(
                        new Submission(RequestKind.Map, partition, timeout, e => new Request.ReadMap(e.Id, partition)),
                        cancellation
                    )
                    .ConfigureAwait(false);
                return answer switch
                {
                    { Value: RequestOutcome.ReadMany many } => many.Entries,
                    { Refusal: { } refusal } => refusal,
                    _ => throw new InvalidOperationException($"unexpected response to a read: {answer.Value}"),
                };
            case "standby":
                return StandbyOf(partition) is { } standby
                    ? await CopyMap(partition, standby, timeout, cancellation).ConfigureAwait(false)
                    : new RequestError(RefusalReason.Unreachable, $"partition {partition} has no in-sync standby");
            default:
                var node = new NodeId(replica);
                return IsKnown(node)
                    ? await CopyMap(partition, node, timeout, cancellation).ConfigureAwait(false)
                    : new RequestError(RefusalReason.UnknownNode, $"there is no node {replica} in the formation");
        }
    }

    private NodeId? StandbyOf(PartitionId partition) =>
        parts.StateCache.State?.ViewOf(partition) is { } view
            ? view.InSync.Where(r => r != view.Primary).Select(r => (NodeId?)r.Node).FirstOrDefault()
            : null;

    private async Task<ServiceResult<StoredMap>> CopyMap(
        PartitionId partition,
        NodeId node,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (parts.Directory.Find(node) is { HasData: false })
            return new RequestError(RefusalReason.UnknownNode, $"{node} holds no data");
        if (parts.StateCache.State?.ViewOf(partition) is { } view && !view.Allows(node) && view.On(node) is null)
            return StoredMap.Empty;
        // No other replica can reply for this one, so there is no failover to wait for.
        var maxWait = timeout < parts.ReplicaTimeout ? timeout : parts.ReplicaTimeout;
        var answer = await Submit(
                new Submission(RequestKind.Map, partition, maxWait, e => new Request.CopyMap(e.Id, partition))
                {
                    Node = node,
                },
                cancellation
            )
            .ConfigureAwait(false);
        return answer switch
        {
            { Value: RequestOutcome.ReadMany many } => many.Entries,
            { Refusal: { } refusal } => new RequestError(RefusalReason.Unreachable, refusal.Detail),
            _ => throw new InvalidOperationException($"unexpected response to a read: {answer.Value}"),
        };
    }
}
