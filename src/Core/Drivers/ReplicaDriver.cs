using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>One of a node's replicas. Its status, for the voter's thread, stands on the board before any effect is carried out.</summary>
/// <param name="signOfLifeEvery">How often a replica that has nothing to do shows that it could; whatever it does shows it as well.</param>
internal sealed class ReplicaDriver(
    Replica replica,
    PartitionId partition,
    SharedNodeStatus board,
    TimeSpan signOfLifeEvery,
    IReplicaHost host
) : Driver<ReplicaInput, ReplicaEffect>
{
    /// <summary>No disk that is well takes this long for one group.</summary>
    private static readonly TimeSpan DiskHangsAfter = TimeSpan.FromSeconds(2);

    /// <summary>Whether something has happened since the last rest that others must know of.</summary>
    private bool _isNew;

    /// <summary>The partition has moved away. The board may already show a later replica of it.</summary>
    private bool _isDeleted;

    public Replica Replica => replica;

    /// <summary>Shows how the replica stands before it has done anything.</summary>
    public void Begin()
    {
        replica.Latencies = board.Latencies;
        _isNew = true;
        Post();
        Rest();
    }

    /// <summary>The lease of a replica that has ended, for whichever reason, must not be renewed any more.</summary>
    public void End()
    {
        if (_isDeleted)
            return;
        var fault = replica.Fault ?? "it has stopped";
        board.Post(Status() with { Role = ReplicaRole.Failed, Released = true, Fault = fault });
        host.Tell(VoterInput.ReplicaChanged.Instance);
    }

    protected override void Step(ReplicaInput input, List<ReplicaEffect> effects)
    {
        if (_isDeleted && input is ReplicaInput.Retire)
            return;
        replica.Timeouts.NetworkMargin = board.LatencyMargin;
        replica.Wall = board.Wall;
        replica.SlowNodes = board.SlowNodes;
        // A write is only queued here, and reading the disk's clock for each one would be wasted.
        if (input is not ReplicaInput.Write)
            MeasureDisk(hasSynced: input is ReplicaInput.Persisted);
        replica.Step(input, host.Now, effects);
        if (input is ReplicaInput.Retire)
        {
            _isDeleted = true;
            board.Remove(partition);
            board.LogSyncTime = TimeSpan.Zero;
        }

        // A write that only waits for the others of its batch shows when that is flushed.
        if (
            input is not ReplicaInput.Write
            || effects.Exists(e => e is ReplicaEffect.Became or ReplicaEffect.ReleaseLease)
        )
        {
            _isNew = true;
            Post();
        }

        host.Stepped(effects);
    }

    protected override void Route(ReplicaEffect effect) => EffectDispatcher.Send(effect, partition, host);

    protected override void Rest()
    {
        if (!_isNew)
            return;
        _isNew = false;
        var signOfLife = host.Now + signOfLifeEvery;
        host.WakeReplica(replica.NextDeadline < signOfLife ? replica.NextDeadline.Value : signOfLife);
    }

    private void MeasureDisk(bool hasSynced)
    {
        var last = host.LastSyncTime;
        if (hasSynced)
            board.Latencies.Syncs.Add(last);
        var current = last.AtLeast(host.DiskSilentFor);
        replica.Timeouts.LastSyncMargin = SyncTimes.LatencyMargin(last);
        replica.Timeouts.SyncMargin = SyncTimes.LatencyMargin(current);
        if (!_isDeleted)
            board.LogSyncTime = current;
    }

    private void Post()
    {
        if (!_isDeleted)
            board.Post(Status());
    }

    /// <summary>A replica whose disk hangs does nothing that counts, however busy it is.</summary>
    private ReplicaStatus Status()
    {
        var status = replica.Status(host.Now);
        return host.DiskSilentFor is var silent && silent < DiskHangsAfter
            ? status
            : status with
            {
                Fault = status.Fault ?? "its disk is not responding",
                ActiveAt = status.ActiveAt - silent,
            };
    }
}
