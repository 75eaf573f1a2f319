using Failover.Core.Consensus;
using Failover.Core.Leases;

namespace Failover.Core.Voting;

/// <summary>Holds back this node's new primaries until their <see cref="LeaseWait"/> has ended.</summary>
internal sealed class LeaseWaits(NodeId self, SharedNodeStatus nodeStatus)
{
    private readonly Dictionary<PartitionId, LeaseWait> _waiting = [];

    public Instant? NextDeadline { get; private set; }

    public void OnLearned(FormationState? before, FormationState state, Instant now)
    {
        if (Mutant.SkipLeaseWait)
            return;
        foreach (var (partition, view) in state.Views)
        {
            if (
                view.Primary.Node != self
                || before?.ViewOf(partition)?.Epoch == view.Epoch
                || !LeaseOverlap.Applies(view)
            )
                continue;
            var leaseWait = _waiting[partition] = new LeaseWait(view.Epoch, now);
            nodeStatus.LeaseOf(partition).AwaitsPredecessor = true;
            NextDeadline = Instant.Earliest(NextDeadline, leaseWait.EndsAt);
        }
    }

    public void OnGranted(NodeId voter, LeaseAnswer answer, VoterConfiguration voters, Instant now)
    {
        if (
            answer.PredecessorEndsIn is not { } remaining
            || !_waiting.TryGetValue(answer.Partition, out var leaseWait)
            || leaseWait.Epoch != answer.Epoch
        )
            return;
        leaseWait.OnConfirmed(voter, remaining, voters, now);
        NextDeadline = Instant.Earliest(NextDeadline, leaseWait.EndsAt);
    }

    /// <returns>The partitions whose primaries may now serve.</returns>
    public List<PartitionId> TakeEnded(Instant now)
    {
        List<PartitionId> ended = [];
        NextDeadline = null;
        foreach (var (partition, leaseWait) in _waiting)
        {
            if (leaseWait.EndsAt > now)
            {
                NextDeadline = Instant.Earliest(NextDeadline, leaseWait.EndsAt);
                continue;
            }

            _waiting.Remove(partition);
            nodeStatus.LeaseOf(partition).AwaitsPredecessor = false;
            ended.Add(partition);
        }

        return ended;
    }
}
