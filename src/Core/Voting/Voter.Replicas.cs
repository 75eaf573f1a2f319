using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>The voter's notifications to this node's replicas.</summary>
internal sealed partial class Voter
{
    private void TellReplica(PartitionId partition, ReplicaInput input) =>
        _effects.Add(new VoterEffect.TellReplica(partition, input));

    /// <param name="update">The input for a partition's replica; null for none.</param>
    private void TellReplicas(Func<PartitionId, ReplicaInput?> update)
    {
        foreach (var partition in _board.Partitions)
        {
            if (update(partition) is { } input)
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

    /// <summary>Only replicas for which something has changed are notified.</summary>
    private void TellOfViews(FormationState? before, FormationState state)
    {
        var concernsAll = before is null || ReplicaInput.ViewCommitted.ConcernsAll(before, state);
        foreach (var partition in _board.Partitions)
        {
            if (concernsAll || before!.ViewOf(partition) != state.ViewOf(partition))
                TellOfView(partition, state);
        }
    }

    private void TellOfView(PartitionId partition, FormationState state)
    {
        if (state.ViewOf(partition) is { } view)
            TellReplica(partition, ReplicaInput.ViewCommitted.Of(state, view));
    }

    /// <summary>
    /// A replica adopts the view in its proposal's outcome if that version is newer than the last it received. It does not receive every
    /// version, so an outdated outcome could otherwise replace the current view.
    /// </summary>
    private void TellOfViewIfNewer(object replyTo, ProposalOutcome outcome)
    {
        if (
            replyTo is PartitionId partition
            && outcome is ProposalOutcome.Done { State: { } done }
            && _state?.Version > done.Version
        )
            TellOfView(partition, _state);
    }

    private ReplicaInput.ProcessGone Gone(NodeId node) => new(node, _peers[node].Report is { IsStopping: true });

    private void TellThatGone(NodeId node)
    {
        var gone = Gone(node);
        TellReplicas(_ => gone);
    }

    /// <summary>A standby ignores notices that a process has exited, so they are repeated when it is promoted.</summary>
    private void TellWhoIsGone(NodeReport? before, NodeReport report)
    {
        foreach (var (node, peer) in _peers)
        {
            if (peer.Health.Probe != ProbeState.Refused)
                continue;
            foreach (var replica in report.Replicas)
            {
                if (
                    replica.Role == ReplicaRole.Promoting
                    && (before?.Of(replica.Partition) is not { } earlier || replica.DiffersFrom(earlier))
                )
                    TellReplica(replica.Partition, Gone(node));
            }
        }
    }
}
