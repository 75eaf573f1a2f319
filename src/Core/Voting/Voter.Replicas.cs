using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Views;

namespace Failover.Core.Voting;

/// <summary>The voter's news for this node's replicas.</summary>
public sealed partial class Voter
{
    private void TellReplica(PartitionId partition, ReplicaInput input) =>
        _effects.Add(new VoterEffect.TellReplica(partition, input));

    /// <param name="news">What concerns the replica of a partition; null: nothing.</param>
    private void TellReplicas(Func<PartitionId, ReplicaInput?> news)
    {
        foreach (var partition in _board.Partitions)
        {
            if (news(partition) is { } input)
                TellReplica(partition, input);
        }
    }

    private ReplicaInput.FormationRead WhatWasRead(PartitionId partition) =>
        new(_state?.ViewOf(partition), _state?.Version ?? 0, _state?.Site);

    private void OnReplicaStarted(PartitionId partition)
    {
        if (IsRead)
            TellReplica(partition, WhatWasRead(partition));
    }

    private void TellOfView(FormationState state) =>
        TellReplicas(partition =>
            state.ViewOf(partition) is { } view
                ? new ReplicaInput.ViewCommitted(view, state.Version, state.Site) { Executes = state.Executes }
                : null
        );

    private void TellThatGone(NodeId node)
    {
        var wasStopped = _peers[node].Report is { IsStopping: true };
        TellReplicas(_ => new ReplicaInput.ProcessGone(node, wasStopped));
    }

    /// <summary>A replica that follows has no use for the news that a process is gone. One that begins to lead has.</summary>
    private void TellWhoIsGone()
    {
        if (_itself.Report!.Replicas.All(r => r.Role != ReplicaRole.Promoting))
            return;
        foreach (var (node, peer) in _peers)
        {
            if (peer.Health.Probe == ProbeState.Refused)
                TellThatGone(node);
        }
    }
}
