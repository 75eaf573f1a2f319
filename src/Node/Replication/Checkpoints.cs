using Akka.Actor;
using Failover.Core.Replication;

namespace Failover.Node.Replication;

/// <summary>Decides when a replica's snapshot is written, and tells <paramref name="owner"/> when the write has ended.</summary>
internal sealed class Checkpoints(Replica replica, ReplicaStore store, CheckpointPolicy policy, IActorRef owner)
{
    /// <summary>The size of the log when the last snapshot failed. The next attempt waits until it has grown as much again.</summary>
    private long _failedAt;
    private bool _isRequested;

    public void Request()
    {
        _isRequested = true;
        StartIfDue();
    }

    public void StartIfDue()
    {
        var isDue = _isRequested || store.LogBytesSinceSnapshot >= _failedAt + policy.IntervalFor(replica.Size);
        if (isDue && replica.Memory.TryStartCheckpoint())
            store
                .Checkpoint(replica.TakeSnapshot())
                .PipeTo(owner, success: _ => new Ended(null), failure: e => new Ended(e));
    }

    public void OnEnded(Ended ended)
    {
        replica.Memory.OnCheckpointEnded();
        (_failedAt, _isRequested) = (ended.Failure is null ? 0 : store.LogBytesSinceSnapshot, false);
    }

    public sealed record Ended(Exception? Failure);
}

/// <inheritdoc cref="StorageCallbacks.CheckpointDue"/>
internal sealed record CheckpointDue;
