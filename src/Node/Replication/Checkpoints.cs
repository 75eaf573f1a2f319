using Akka.Actor;
using Failover.Core.Replication;

namespace Failover.Node.Replication;

/// <summary>Decides when a replica's snapshot is written, and notifies <paramref name="owner"/> when the write has ended.</summary>
internal sealed class Checkpoints(Replica replica, ReplicaStore store, CheckpointPolicy policy, IActorRef owner)
{
    /// <summary>The size of the log when the last snapshot failed. The next attempt waits until it has grown as much again.</summary>
    private long _failedAt;
    private bool _isRequested;

    /// <summary>
    /// The data size at the latest snapshot attempt. The file's size is used only at start-up: it includes sessions, so it could trigger
    /// snapshots endlessly.
    /// </summary>
    private long _snapshotBytes = Math.Max(replica.Size, store.InitialSnapshotBytes);

    /// <summary>The sequence of that snapshot; unknown, and so 0, after a start.</summary>
    private long _snapshotAt;

    private bool IsOversized => CheckpointPolicy.IsOversized(_snapshotBytes, replica.Size);

    public void Request()
    {
        _isRequested = true;
        StartIfDue();
    }

    public void StartIfDue()
    {
        var logged = store.LogBytesSinceSnapshot;
        var entryBytes = logged / Math.Max(1, replica.Last.Sequence - _snapshotAt);
        var isDue = _isRequested || IsOversized || logged >= _failedAt + policy.IntervalFor(replica.Size, entryBytes);
        if (!isDue || !replica.Memory.TryStartCheckpoint())
            return;
        (_snapshotBytes, _snapshotAt) = (replica.Size, replica.Commit);
        store
            .Checkpoint(replica.TakeSnapshot(isRevocable: true))
            .PipeTo(owner, success: _ => new Ended(null), failure: e => new Ended(e));
    }

    public void OnInstalled(Snapshot snapshot) =>
        (_snapshotBytes, _snapshotAt) = (snapshot.Entries.Size, snapshot.At.Sequence);

    public void OnEnded(Ended ended)
    {
        replica.Memory.OnCheckpointEnded();
        (_failedAt, _isRequested) = (ended.Failure is null ? 0 : store.LogBytesSinceSnapshot, false);
        // Data may have been deleted meanwhile, and an idle replica has no next input.
        if (IsOversized)
            StartIfDue();
    }

    public sealed record Ended(Exception? Failure);
}

/// <inheritdoc cref="StorageCallbacks.CheckpointDue"/>
internal sealed record CheckpointDue;
