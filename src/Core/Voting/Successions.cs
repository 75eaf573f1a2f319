using Failover.Core.Leases;
using Failover.Core.Views;

namespace Failover.Core.Voting;

/// <summary>Holds back this node's new primaries until their <see cref="Succession"/> has ended.</summary>
internal sealed class Successions(NodeId self, StatusBoard board)
{
    private readonly Dictionary<PartitionId, Succession> _waiting = [];

    public Instant? NextDeadline { get; private set; }

    public void OnLearned(FormationState? before, FormationState state, Instant now)
    {
        if (Mutant.SkipSuccession)
            return;
        foreach (var (partition, view) in state.Views)
        {
            if (view.Primary.Node != self || before?.ViewOf(partition)?.Epoch == view.Epoch || !Overlap.Applies(view))
                continue;
            var succession = _waiting[partition] = new Succession(view.Epoch, now);
            board.LeaseOf(partition).AwaitsPredecessor = true;
            NextDeadline = Instant.Earliest(NextDeadline, succession.EndsAt);
        }
    }

    public void OnGranted(NodeId voter, LeaseAnswer answer, Electorate voters, Instant now)
    {
        if (
            answer.PredecessorEndsIn is not { } remaining
            || !_waiting.TryGetValue(answer.Partition, out var succession)
            || succession.Epoch != answer.Epoch
        )
            return;
        succession.OnConfirmed(voter, remaining, voters, now);
        NextDeadline = Instant.Earliest(NextDeadline, succession.EndsAt);
    }

    /// <returns>The partitions whose primaries may now serve.</returns>
    public List<PartitionId> TakeEnded(Instant now)
    {
        List<PartitionId> ended = [];
        NextDeadline = null;
        foreach (var (partition, succession) in _waiting)
        {
            if (succession.EndsAt > now)
            {
                NextDeadline = Instant.Earliest(NextDeadline, succession.EndsAt);
                continue;
            }

            _waiting.Remove(partition);
            board.LeaseOf(partition).AwaitsPredecessor = false;
            ended.Add(partition);
        }

        return ended;
    }
}
