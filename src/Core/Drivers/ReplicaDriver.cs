using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>Runs one replica. Publishes its status for the voter's thread before any effect is executed.</summary>
/// <param name="signOfLifeEvery">How often an idle replica is woken to show that it is responsive. Any other step shows that too.</param>
internal sealed class ReplicaDriver(
    Replica replica,
    PartitionId partition,
    SharedNodeStatus nodeStatus,
    TimeSpan signOfLifeEvery,
    IReplicaHost host
) : Driver<ReplicaInput, ReplicaEffect>
{
    /// <summary>A healthy disk never takes this long for one group commit.</summary>
    private static readonly TimeSpan DiskHangsAfter = TimeSpan.FromSeconds(2);

    /// <summary>A status was published since the timer was last set.</summary>
    private bool _isNew;

    /// <summary>The partition has moved away. The shared status may already belong to a newer replica of it.</summary>
    private bool _isDeleted;

    public Replica Replica => replica;

    /// <summary>Publishes the initial status and starts the timer.</summary>
    public void Begin()
    {
        replica.Latencies = nodeStatus.Latencies;
        _isNew = true;
        Post();
        Rest();
    }

    /// <summary>Stops the renewal of the lease. Call it when the replica stops for any reason.</summary>
    public void End()
    {
        if (_isDeleted)
            return;
        var fault = replica.Fault ?? "it has stopped";
        nodeStatus.Post(Status() with { Role = ReplicaRole.Failed, Released = true, Fault = fault });
        host.Tell(VoterInput.ReplicaChanged.Instance);
    }

    protected override void Step(ReplicaInput input, List<ReplicaEffect> effects)
    {
        if (_isDeleted && input is ReplicaInput.Retire)
            return;
        replica.Timeouts.NetworkMargin = nodeStatus.LatencyMargin;
        replica.Wall = nodeStatus.Wall;
        replica.SlowNodes = nodeStatus.SlowNodes;
        replica.Register = nodeStatus.Register;
        replica.Application = nodeStatus.ApplicationReport;
        // A write is only queued here, and reading the disk's clock for each one would be wasted.
        if (input is not ReplicaInput.Write)
            MeasureDisk(hasSynced: input is ReplicaInput.Persisted);
        replica.Step(input, host.Now, effects);
        if (input is ReplicaInput.Retire)
        {
            _isDeleted = true;
            nodeStatus.Remove(partition);
            nodeStatus.LogSyncTime = TimeSpan.Zero;
        }

        // A write that was only added to a batch is published when the batch is flushed.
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
            nodeStatus.Latencies.Syncs.Add(last);
        var current = last.AtLeast(host.DiskSilentFor);
        replica.Timeouts.LastSyncMargin = SyncTimes.LatencyMargin(last);
        replica.Timeouts.SyncMargin = SyncTimes.LatencyMargin(current);
        if (!_isDeleted)
            nodeStatus.LogSyncTime = current;
    }

    private void Post()
    {
        if (!_isDeleted)
            nodeStatus.Post(Status());
    }

    /// <summary>A replica whose disk hangs is reported as idle, even if it still processes inputs.</summary>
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
