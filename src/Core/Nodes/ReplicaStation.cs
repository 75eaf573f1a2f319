using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Voting;

namespace Failover.Core.Nodes;

/// <summary>One of a node's replicas. Its status, for the voter's thread, stands on the board before any effect is carried out.</summary>
/// <param name="signOfLifeEvery">How often a replica that has nothing to do shows that it could; whatever it does shows it as well.</param>
internal sealed class ReplicaStation(
    Replica replica,
    PartitionId partition,
    StatusBoard board,
    TimeSpan signOfLifeEvery,
    IReplicaHost host
) : Station<ReplicaInput, ReplicaEffect>
{
    /// <summary>No disk that is well takes this long for one group.</summary>
    private static readonly TimeSpan DiskHangsAfter = TimeSpan.FromSeconds(2);

    /// <summary>Whether something has happened since the last rest that others must know of.</summary>
    private bool _isNews;

    /// <summary>The partition has moved away. The board may already show a later replica of it.</summary>
    private bool _isDeleted;

    public Replica Replica => replica;

    /// <summary>Shows how the replica stands before it has done anything.</summary>
    public void Begin()
    {
        replica.Latencies = board.Latencies;
        _isNews = true;
        Post();
        Rest();
    }

    /// <summary>The lease of a replica that has ended, for whichever reason, must not be renewed any more.</summary>
    public void End()
    {
        if (_isDeleted)
            return;
        var trouble = replica.Trouble ?? "it has stopped";
        board.Post(Status() with { Role = ReplicaRole.Failed, Released = true, Trouble = trouble });
        host.Tell(VoterInput.ReplicaChanged.Instance);
    }

    protected override void Step(ReplicaInput input, List<ReplicaEffect> effects)
    {
        if (_isDeleted && input is ReplicaInput.Retire)
            return;
        replica.Timeouts.NetworkAllowance = board.Allowance;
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
            _isNews = true;
            Post();
        }

        host.Stepped(effects);
    }

    protected override void Route(ReplicaEffect effect) => Routes.Send(effect, partition, host);

    protected override void Rest()
    {
        if (!_isNews)
            return;
        _isNews = false;
        var signOfLife = host.Now + signOfLifeEvery;
        host.WakeReplica(replica.NextDeadline < signOfLife ? replica.NextDeadline.Value : signOfLife);
    }

    private void MeasureDisk(bool hasSynced)
    {
        var last = host.LastSyncTime;
        if (hasSynced)
            board.Latencies.Syncs.Add(last);
        var current = last.AtLeast(host.DiskSilentFor);
        replica.Timeouts.LastSyncAllowance = SyncTimes.Allowance(last);
        replica.Timeouts.SyncAllowance = SyncTimes.Allowance(current);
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
                Trouble = status.Trouble ?? "its disk is not responding",
                ActiveAt = status.ActiveAt - silent,
            };
    }
}
