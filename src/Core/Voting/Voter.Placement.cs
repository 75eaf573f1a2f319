using Failover.Core.Consensus;
using Failover.Core.Replication;

namespace Failover.Core.Voting;

/// <summary>Makes this node's replicas follow the placement in the register.</summary>
internal sealed partial class Voter
{
    /// <summary>The replicas that the host is still starting or deleting.</summary>
    private readonly HashSet<PartitionId> _changing = [];

    private void FollowPlacement()
    {
        foreach (var partition in _state?.Views.Keys ?? [])
            FollowPlacement(partition);
    }

    private void OnReplicaSettled(PartitionId partition)
    {
        _changing.Remove(partition);
        FollowPlacement(partition);
    }

    /// <summary>Waits for a majority read: a state from a peer may be older than one that this node has already acted on.</summary>
    private void FollowPlacement(PartitionId partition)
    {
        if (!IsRead || _options.Profile is not { HasData: true } profile || _state?.ViewOf(partition) is not { } view)
            return;

        var isAdmitted = !profile.AwaitsAdd || _state.Members.ContainsKey(_options.Self);
        var isWanted = view.On(_options.Self) is not null || (isAdmitted && _state.Places(_options.Self, view));
        if (isWanted == _board.Of(partition) is not null || !_changing.Add(partition))
            return;

        if (isWanted)
            _effects.Add(new VoterEffect.StartReplica(partition, _state.Views.Count));
        else
            TellReplica(partition, new ReplicaInput.Retire(view));
    }
}
