using System.Runtime.CompilerServices;
using Failover.Core.Consensus;
using Failover.Core.Memory;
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
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        List<StoredMap> maps = [];
        await foreach (
            var (map, refusal) in Read(replica, null, spools: false, timeout, cancellation).ConfigureAwait(false)
        )
        {
            if (refusal is not null)
                return refusal;
            maps.Add(map!);
        }

        return maps.ToArray();
    }

    /// <inheritdoc cref="INodeService.ReadInPieces"/>
    /// <param name="spools">Otherwise each partition is one map.</param>
    public async IAsyncEnumerable<ServiceResult<StoredMap>> Read(
        string replica,
        PartitionId[]? partitions,
        bool spools,
        TimeSpan timeout,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        (timeout, var unroutable) = await router.UntilRoutable(timeout, cancellation).ConfigureAwait(false);
        if (unroutable is not null)
        {
            yield return unroutable;
            yield break;
        }

        var local = replica == "primary" ? await FindLocalCopies(timeout).ConfigureAwait(false) : null;

        // With many small partitions, sequential round trips would take seconds.
        var wanted = partitions ?? Enumerable.Range(0, router.Partitions).Select(i => new PartitionId(i));
        foreach (var step in wanted.Chunk(Math.Max(1, router.Partitions / 16)))
        {
            var reads = Array.ConvertAll(step, partition => new MapRead(
                partition,
                spools ? new(context.DataDirectory) : null,
                timeout,
                cancellation
            ));
            try
            {
                var results = await Task.WhenAll(reads.Select(read => ReadPartition(read, replica, local)))
                    .ConfigureAwait(false);
                foreach (var piece in reads.Zip(results, Pieces).SelectMany(pieces => pieces))
                    yield return piece;
            }
            finally
            {
                Array.ForEach(reads, read => read.Spool?.Dispose());
            }
        }
    }

    private IEnumerable<ServiceResult<StoredMap>> Pieces(MapRead read, ServiceResult<StoredMap> result)
    {
        if (result.Refusal is not null || read.Spool is not { IsEmpty: false } spool)
            return [result];
        var memory = context.Memory;
        return spool
            .Load(memory.Pages, pieceBytes: memory.PieceBytes, maxBytes: memory.SnapshotCapacity)
            .Select(piece => new ServiceResult<StoredMap>(piece, null));
    }

    /// <returns>Null unless there is enough data on this node to be worth a round to the voters.</returns>
    private async Task<LocalCopies?> FindLocalCopies(TimeSpan timeout) =>
        context.Memory.UsedBy(MemoryUse.Data) > 1 << 20
        && await _register.Propose(new Change.Confirm(), timeout.AtMost(context.ReplicaTimeout)).ConfigureAwait(false)
            is { Outcome: ProposalOutcome.Done { State: { } state } }
            ? new LocalCopies(context, state)
            : null;

    private async Task<ServiceResult<StoredMap>> ReadPartition(MapRead read, string replica, LocalCopies? local)
    {
        var partition = read.Partition;
        if (
            local is not null
            && await local.CatchUp(partition, read.Cancellation).ConfigureAwait(false)
            && await CopyMap(read, context.Self).ConfigureAwait(false) is { Refusal: null } copy
            && !ReferenceEquals(copy.Value, StoredMap.Empty)
        )
            return copy;
        switch (replica)
        {
            case "primary":
                return await Submit(read, node: null, read.Timeout).ConfigureAwait(false);
            case "standby":
                return StandbyOf(partition) is { } standby
                    ? await CopyMap(read, standby).ConfigureAwait(false)
                    : new RequestError(RefusalReason.Unreachable, $"partition {partition} has no in-sync standby");
            default:
                var node = new NodeId(replica);
                return context.IsKnown(node)
                    ? await CopyMap(read, node).ConfigureAwait(false)
                    : new RequestError(RefusalReason.UnknownNode, $"there is no node {replica} in the formation");
        }
    }

    private NodeId? StandbyOf(PartitionId partition) =>
        context.StateCache.State?.ViewOf(partition) is { } view
            ? view.InSync.Where(r => r != view.Primary).Select(r => (NodeId?)r.Node).FirstOrDefault()
            : null;

    private async Task<ServiceResult<StoredMap>> CopyMap(MapRead read, NodeId node)
    {
        if (context.Directory.Find(node) is { HasData: false })
            return new RequestError(RefusalReason.UnknownNode, $"{node} holds no data");
        if (context.StateCache.State?.ViewOf(read.Partition) is { } view && !view.Allows(node) && view.On(node) is null)
            return StoredMap.Empty;
        // No other replica can reply for this one, so there is no failover to wait for.
        var result = await Submit(read, node, read.Timeout.AtMost(context.ReplicaTimeout)).ConfigureAwait(false);
        return result.Refusal is { } refusal ? new RequestError(RefusalReason.Unreachable, refusal.Detail) : result;
    }

    /// <param name="node">Null: the primary, linearizably.</param>
    private async Task<ServiceResult<StoredMap>> Submit(MapRead read, NodeId? node, TimeSpan timeout)
    {
        var submission = new Submission(RequestKind.Map, read.Partition, timeout, e =>
            node is null ? new Request.ReadMap(e.Id, e.Partition) : new Request.CopyMap(e.Id, e.Partition)
        )
        {
            Node = node,
            Spool = read.Spool,
        };
        var (outcome, refusal) = await router.Submit(submission, read.Cancellation).ConfigureAwait(false);
        if (refusal is not null)
            return refusal;
        if (read.Spool is { } spool)
            await spool.Complete(submission.Id).ConfigureAwait(false);
        return (outcome as RequestOutcome.ReadMany)?.Entries
            ?? throw new InvalidOperationException($"unexpected response to a read: {outcome}");
    }

    private sealed record MapRead(
        PartitionId Partition,
        MapSpool? Spool,
        TimeSpan Timeout,
        CancellationToken Cancellation
    );
}
