using Failover.Core.Detection;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Simulation.Nodes;

/// <summary>The replicas of a process, which start and are deleted as the register places them.</summary>
internal sealed partial class Process
{
    private readonly ReplicaHost?[] _replicas;
    private readonly HashSet<PartitionId> _deleting = [];

    public IEnumerable<ReplicaHost> Replicas => _replicas.OfType<ReplicaHost>();

    public NodeProfile Profile { get; }

    public ReplicaHost? ReplicaOf(PartitionId partition) => _replicas[partition.Value];

    /// <summary>A live node's report, as this one has it.</summary>
    public NodeReport? ReportOf(NodeId node) =>
        _voter.Voter.PeerStatuses(Now).GetValueOrDefault(node) is { Verdict: Verdict.Alive } status
            ? status.Report
            : null;

    /// <summary>Deleting takes time, and a crash before its end leaves the replica on disk.</summary>
    public void Delete(ReplicaHost replica)
    {
        _replicas[replica.Id.Value] = null;
        _deleting.Add(replica.Id);
        _world.For(_machine, _world.Now + _world.Scenario.DiskLatency + _world.Disks.SlowDisk(_machine), () =>
        {
            _world.Disks.Delete(_machine, replica);
            _deleting.Remove(replica.Id);
            Tell(new VoterInput.ReplicaDeleted(replica.Id));
        });
    }

    private void OpenFirstReplicas()
    {
        var opensAll = _machine.Formation is null && !_machine.Joins;
        for (var p = 0; p < _machine.Logs.Length && _machine.HasData; p++)
        {
            var partition = new PartitionId(p);
            if (
                opensAll
                || _machine.Logs[p].Exists
                || _machine.Acceptor.State?.ViewOf(partition)?.On(_machine.Name) is not null
            )
                Open(partition);
        }
    }

    private void Open(PartitionId partition)
    {
        var log = _machine.Logs[partition.Value];
        log.Exists = true;
        _replicas[partition.Value] ??= new ReplicaHost(_world, this, partition, log);
    }

    private void StartReplica(PartitionId partition)
    {
        if (_deleting.Contains(partition))
            return;
        Open(partition);
        TellAcross(new VoterInput.ReplicaStarted(partition));
    }

    private void Ask(PartitionId partition, Func<RequestToken, ReplicaInput> request, Action<RequestOutcome> answered)
    {
        if (ReplicaOf(partition) is { } replica)
            replica.Ask(request, answered);
        else
            answered(RequestOutcome.NotPrimary.Instance);
    }
}
