using Failover.Core.Consensus;
using Failover.Core.Detection;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>Notifies this node's replicas, and makes them follow the placement in the register.</summary>
internal sealed class LocalReplicas(VoterContext context, PeerTable peers)
{
    /// <summary>The replicas that the host is still starting or deleting.</summary>
    private readonly HashSet<PartitionId> _changing = [];

    public void Tell(PartitionId partition, ReplicaInput input) =>
        context.Effects.Add(new VoterEffect.TellReplica(partition, input));

    /// <param name="update">The input for a partition's replica; null for none.</param>
    public void TellAll(Func<PartitionId, ReplicaInput?> update)
    {
        foreach (var partition in context.NodeStatus.Partitions)
        {
            if (update(partition) is { } input)
                Tell(partition, input);
        }
    }

    public ReplicaInput.FormationRead WhatWasRead(PartitionId partition) =>
        new(context.State?.ViewOf(partition), context.State?.Version ?? 0, context.State?.Site);

    public void OnReplicaStarted(PartitionId partition)
    {
        if (context.IsRead)
            Tell(partition, WhatWasRead(partition));
    }

    /// <summary>Only replicas for which something has changed are notified.</summary>
    public void TellOfViews(FormationState? before, FormationState state)
    {
        var concernsAll = before is null || ReplicaInput.ViewCommitted.ConcernsAll(before, state);
        foreach (var partition in context.NodeStatus.Partitions)
        {
            if (concernsAll || before!.ViewOf(partition) != state.ViewOf(partition))
                TellOfView(partition, state);
        }
    }

    private void TellOfView(PartitionId partition, FormationState state)
    {
        if (state.ViewOf(partition) is { } view)
            Tell(partition, ReplicaInput.ViewCommitted.Of(state, view));
    }

    /// <summary>
    /// A replica adopts the view in its proposal's outcome if that version is newer than the last it received. It does not receive every
    /// version, so an outdated outcome could otherwise replace the current view.
    /// </summary>
    public void TellOfViewIfNewer(object replyTo, ProposalOutcome outcome)
    {
        if (
            replyTo is PartitionId partition
            && outcome is ProposalOutcome.Done { State: { } done }
            && context.State?.Version > done.Version
        )
            TellOfView(partition, context.State);
    }

    private ReplicaInput.ProcessGone Gone(NodeId node) => new(node, peers.ByNode[node].Report is { IsStopping: true });

    public void TellThatGone(NodeId node)
    {
        var gone = Gone(node);
        TellAll(_ => gone);
    }

    /// <summary>A standby ignores notices that a process has exited, so they are repeated when it is promoted.</summary>
    public void TellWhoIsGone(NodeReport? before, NodeReport report)
    {
        foreach (var (node, peer) in peers.ByNode)
        {
            if (peer.Health.Probe != HeartbeatLinkState.Refused)
                continue;
            foreach (var replica in report.Replicas)
            {
                if (
                    replica.Role == ReplicaRole.Promoting
                    && (before?.Of(replica.Partition) is not { } earlier || replica.DiffersFrom(earlier))
                )
                    Tell(replica.Partition, Gone(node));
            }
        }
    }

    public void FollowPlacement()
    {
        foreach (var partition in context.State?.Views.Keys ?? [])
            FollowPlacement(partition);
    }

    public void OnReplicaSettled(PartitionId partition)
    {
        _changing.Remove(partition);
        FollowPlacement(partition);
    }

    /// <summary>Waits for a majority read: a state from a peer may be older than one that this node has already acted on.</summary>
    private void FollowPlacement(PartitionId partition)
    {
        if (
            !context.IsRead
            || context.Options.Profile is not { HasData: true } profile
            || context.State?.ViewOf(partition) is not { } view
        )
            return;

        var isAdmitted = !profile.AwaitsAdd || context.State.Members.ContainsKey(context.Options.Self);
        var isWanted =
            view.On(context.Options.Self) is not null
            || (isAdmitted && context.State.Places(context.Options.Self, view));
        if (isWanted == context.NodeStatus.Of(partition) is not null || !_changing.Add(partition))
            return;

        if (isWanted)
            context.Effects.Add(new VoterEffect.StartReplica(partition, context.State.Views.Count));
        else
            Tell(partition, new ReplicaInput.Retire(view));
    }
}
