using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Node.Routing;

namespace Failover.Node.Api;

/// <summary>Reads whole partitions, for exports and backups. Thread-safe.</summary>
internal sealed class MapReader(NodeContext context, RouterClient router)
{
    private readonly RegisterClient _register = new(context);

    /// <inheritdoc cref="INodeService.ReadPartitions"/>
    public async Task<ServiceResult<StoredMap[]>> ReadPartitions(
        string replica,
        PartitionId[]? partitions,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        (timeout, var unroutable) = await router.UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
            return unroutable;
        var local = replica == "primary" ? await FindLocalCopies(timeout).ConfigureAwait(false) : null;

        // With many small partitions, sequential round trips would take seconds.
        List<StoredMap> maps = [];
        var wanted = partitions ?? Enumerable.Range(0, router.Partitions).Select(i => new PartitionId(i));
        foreach (var step in wanted.Chunk(Math.Max(1, router.Partitions / 16)))
        {
            var reads = step.Select(async partition =>
                local is not null
                && await local.CatchUp(partition, cancellation).ConfigureAwait(false)
                && await CopyMap(partition, context.Self, timeout, cancellation).ConfigureAwait(false)
                    is { Refusal: null } copy
                && !ReferenceEquals(copy.Value, StoredMap.Empty)
                    ? copy
                    : await ReadPartition(partition, replica, timeout, cancellation).ConfigureAwait(false)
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
        context.Memory.UsedBy(Core.Memory.MemoryUse.Data) > 1 << 20
        && await _register.Propose(new Change.Confirm(), timeout.AtMost(context.ReplicaTimeout)).ConfigureAwait(false)
            is { Outcome: ProposalOutcome.Done { State: { } state } }
            ? new LocalCopies(context, state)
            : null;

    private async Task<ServiceResult<StoredMap>> ReadPartition(
        PartitionId partition,
        string replica,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        switch (replica)
        {
            case "primary":
                var result = await router
                    .Submit(
                        new Submission(RequestKind.Map, partition, timeout, e => new Request.ReadMap(e.Id, partition)),
                        cancellation
                    )
                    .ConfigureAwait(false);
                return result switch
                {
                    { Value: RequestOutcome.ReadMany many } => many.Entries,
                    { Refusal: { } refusal } => refusal,
                    _ => throw new InvalidOperationException($"unexpected response to a read: {result.Value}"),
                };
            case "standby":
                return StandbyOf(partition) is { } standby
                    ? await CopyMap(partition, standby, timeout, cancellation).ConfigureAwait(false)
                    : new RequestError(RefusalReason.Unreachable, $"partition {partition} has no in-sync standby");
            default:
                var node = new NodeId(replica);
                return context.IsKnown(node)
                    ? await CopyMap(partition, node, timeout, cancellation).ConfigureAwait(false)
                    : new RequestError(RefusalReason.UnknownNode, $"there is no node {replica} in the formation");
        }
    }

    private NodeId? StandbyOf(PartitionId partition) =>
        context.StateCache.State?.ViewOf(partition) is { } view
            ? view.InSync.Where(r => r != view.Primary).Select(r => (NodeId?)r.Node).FirstOrDefault()
            : null;

    private async Task<ServiceResult<StoredMap>> CopyMap(
        PartitionId partition,
        NodeId node,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (context.Directory.Find(node) is { HasData: false })
            return new RequestError(RefusalReason.UnknownNode, $"{node} holds no data");
        if (context.StateCache.State?.ViewOf(partition) is { } view && !view.Allows(node) && view.On(node) is null)
            return StoredMap.Empty;
        // No other replica can reply for this one, so there is no failover to wait for.
        var maxWait = timeout.AtMost(context.ReplicaTimeout);
        var result = await router
            .Submit(
                new Submission(RequestKind.Map, partition, maxWait, e => new Request.CopyMap(e.Id, partition))
                {
                    Node = node,
                },
                cancellation
            )
            .ConfigureAwait(false);
        return result switch
        {
            { Value: RequestOutcome.ReadMany many } => many.Entries,
            { Refusal: { } refusal } => new RequestError(RefusalReason.Unreachable, refusal.Detail),
            _ => throw new InvalidOperationException($"unexpected response to a read: {result.Value}"),
        };
    }
}
