using Failover.Core.Memory;
using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>Keeps a replica within its node's memory budget. Without an account, only the limits in its options apply.</summary>
internal sealed class ReplicaMemory(ReplicaContext context)
{
    private const int IdleCompactionSteps = 16;
    private const int InSyncRetentionDivisor = 256;
    private const long MaxSlack = 4 << 20;
    private const long MaxCatchUpBytes = 256 << 20;
    private const long DefragmentedBytesPerSecond = 16 << 20;

    private readonly ReplicaData _data = context.Data;
    private readonly MemoryAccount? _account = context.Options.Memory;
    private (long Through, long Bytes) _uncommitted;
    private long _transferBytes;
    private bool _isCheckpointing;
    private Instant _trimmedAt;

    public WritePacer Pacer { get; } = new(context.Options.Memory?.Node);

    /// <summary>The log is cut in half at twice this size.</summary>
    public long RetainedLogBytes =>
        Math.Min(
            context.Options.RetainedBytes / (MayBeBehind ? 1 : InSyncRetentionDivisor),
            (_account?.QuotaOf(MemoryUse.Log) ?? long.MaxValue) / 2
        );

    /// <summary>Whether a replica or another site may need old entries. One that is in sync has all committed ones.</summary>
    private bool MayBeBehind =>
        context is not { HasView: true, Site: null, Copies: > 0 }
        || context.View.InSync.Length < Math.Max(context.Copies, context.View.Placement.Length);

    /// <summary>
    /// A follower catches up only if the writes during its snapshot fit into this. The excess over the log's share belongs to the
    /// snapshot, like the items that those writes replace.
    /// </summary>
    private long CatchUpBytes =>
        _account is null
            ? 4 * context.Options.RetainedBytes
            : Math.Min(MaxCatchUpBytes, 4 * _account.QuotaOf(MemoryUse.Log));

    public Capacity Capacity
    {
        get
        {
            var (size, max) = (_data.Entries.Size, context.Options.MaxMapBytes);
            if (_account is not { Node: var node })
                return new Capacity(size, max, max / 32);

            var capacity = new Capacity(
                size + _account.UsedByOthers(MemoryUse.Data),
                node.Budget[MemoryUse.Data],
                node.Budget[MemoryUse.Reserve]
            );
            var peers = node.PeerLimits;
            foreach (var replica in peers.IsEmpty ? [] : context.View.InSync)
            {
                if (peers.TryGetValue(replica.Node, out var limit) && limit < capacity.Limit)
                    capacity = capacity with { Limit = limit, Peer = replica.Node };
            }

            return capacity;
        }
    }

    /// <summary>A new node asks for all partitions at once, and each part in flight takes several times its size in buffers.</summary>
    /// <param name="sendingBytes">The size of the snapshots that this replica is sending.</param>
    public bool MayStartTransfer(long sendingBytes) =>
        _account is not { Node: var node }
        || (
            node.UsedBy(MemoryUse.Runtime) < node.Budget[MemoryUse.Runtime] / 8 && HasCapacityForSnapshot(sendingBytes)
        );

    /// <summary>Call it before the host writes a snapshot to disk.</summary>
    /// <returns>False if it must wait for another checkpoint, a transfer or an export to end.</returns>
    public bool TryStartCheckpoint()
    {
        if (_isCheckpointing || _data.UnloadedIn is not null || !HasCapacityForSnapshot(_transferBytes))
            return false;
        _isCheckpointing = true;
        ReportSnapshots();
        return true;
    }

    public void OnCheckpointEnded()
    {
        _isCheckpointing = false;
        ReportSnapshots();
    }

    /// <summary>Other partitions must not count on the memory of a batch that has been appended.</summary>
    public void OnAppended(long growth) => _uncommitted = (context.Log.Last.Sequence, Math.Max(0, growth));

    /// <summary>Reports this replica's memory use to the node.</summary>
    /// <param name="sending">The size of the snapshots that it is sending, and of their encoded parts.</param>
    /// <param name="receivedBytes">The size of the snapshot that it is receiving.</param>
    public void Report((long Map, long Parts) sending, long receivedBytes)
    {
        if (_account is null)
            return;
        var map = _data.Entries;
        var (size, garbage) = (map.Size, map.Garbage);
        var isPending = !_data.IsAllCommitted && _data.Commit < _uncommitted.Through;
        _account.Set(MemoryUse.Data, size + (isPending ? _uncommitted.Bytes : 0));
        _account.Set(MemoryUse.Garbage, garbage);
        _transferBytes = sending.Map;
        ReportSnapshots();
        _account.Set(MemoryUse.Snapshots, receivedBytes);
        _account.Set(MemoryUse.Runtime, sending.Parts);
        _account.Set(MemoryUse.Log, context.Log.Bytes);
        _account.Set(MemoryUse.Sessions, _data.Sessions.Size);
        Pacer.Observe(size + garbage + context.Log.Bytes + (map.Pages?.KeptBytes ?? 0), context.Now);
    }

    /// <summary>Drops the log entries and sessions that exceed the replica's quota.</summary>
    /// <param name="unneededThrough">The last entry that no follower needs.</param>
    public void Trim(long unneededThrough)
    {
        _data.Compact(unneededThrough, context.Options.RetainedEntries, RetainedLogBytes, CatchUpBytes);
        _data.Map.Defragment(
            (long)(Math.Clamp((context.Now - _trimmedAt).TotalSeconds, 0, 1) * DefragmentedBytesPerSecond)
        );
        _trimmedAt = context.Now;
        if (_account is not { Node: var node })
            return;

        // While the log holds commands, each replica deduplicates them, so all must evict the same sessions.
        if (_data.Entries.Time > 0)
            _data.Sessions.Trim(_account.QuotaOf(MemoryUse.Sessions));

        // Garbage makes writes cheaper, so it may also take memory that the data does not need yet.
        var used = Math.Max(1, node.UsedBy(MemoryUse.Data));
        var free = node.Budget[MemoryUse.Garbage] + Math.Max(0, node.Budget[MemoryUse.Data] - used);
        var ratio = Math.Clamp((double)free / used, GarbageTolerance.MinRatio, GarbageTolerance.MaxRatio);
        var slack = Math.Clamp((free - (long)(used * ratio)) / node.Replicas, 0, MaxSlack);
        _data.Entries.Tolerate(new GarbageTolerance(ratio, slack));
    }

    /// <summary>An idle replica must still release memory when other partitions need it.</summary>
    /// <inheritdoc cref="Trim"/>
    public void TrimIdle(long unneededThrough)
    {
        if (_account is null)
            return;
        Trim(unneededThrough);
        _data.Entries.Compact(IdleCompactionSteps);
    }

    /// <summary>Whether a snapshot that the replica is receiving still fits beside the data that it will replace.</summary>
    public bool FitsBesideData(long receivedBytes) =>
        _account is not { Node: var node }
        || receivedBytes
            + _account.UsedByOthers(MemoryUse.Snapshots)
            + node.UsedBy(MemoryUse.Data)
            + node.UsedBy(MemoryUse.Garbage)
            <= node.Budget[MemoryUse.Data] + node.Budget[MemoryUse.Snapshots];

    /// <summary>Fails the replica before a snapshot that it is receiving exhausts the heap, and with it the whole node.</summary>
    /// <exception cref="InsufficientMemoryException">The message says how much memory the node needs.</exception>
    public void RequireCapacityForSnapshot(long receivedBytes)
    {
        if (_account is not { Node.Budget: var budget })
            return;

        // Anything that fits is accepted, even above the hard limit: only a replica that has the data can delete some.
        var data = _account.UsedByOthers(MemoryUse.Data) + _data.Entries.Size + receivedBytes;
        if (data > budget[MemoryUse.Data] + budget[MemoryUse.Snapshots])
            throw new InsufficientMemoryException(
                $"its data does not fit into this node's {budget.Total >> 20} MiB of memory; restart the node with more than {budget.TotalFor(data) >> 20} MiB"
            );
    }

    private long CheckpointBytes => _isCheckpointing ? _data.Entries.Size : 0;

    private void ReportSnapshots() => _account?.Reserved = _transferBytes + CheckpointBytes;

    private bool HasCapacityForSnapshot(long transferBytes) =>
        _account?.Node.HasCapacityForSnapshot(
            _data.Entries.Size,
            held: _account.Node.Reserved - _account.Reserved + transferBytes + CheckpointBytes
        ) ?? true;
}
