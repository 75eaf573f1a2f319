namespace Failover.Core.Voting;

internal sealed partial class Voter
{
    /// <summary>The evictions that this node's primaries have proposed, and whose outcome is not known yet.</summary>
    public IEnumerable<Change> PendingEvictions =>
        _proposals.Values.Select(pending => pending.Proposal.Change).OfType<Change.RemoveInSync>();
}
