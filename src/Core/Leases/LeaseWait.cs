using Failover.Core.Consensus;

namespace Failover.Core.Leases;

/// <summary>A new primary's wait for its predecessor's lease to expire.</summary>
/// <remarks>
/// The predecessor needs grants from a majority, so it has stopped once those of any majority have ended. Without replies from one,
/// the wait lasts for the longest <see cref="LeaseOverlap"/>.
/// </remarks>
/// <param name="learnedAt">When this node learned that the epoch is committed.</param>
internal sealed class LeaseWait(Epoch epoch, Instant learnedAt)
{
    private readonly List<Reply> _replies = [];

    private sealed record Reply(NodeId Voter, Instant GrantEnds);

    public Epoch Epoch => epoch;

    public Instant EndsAt { get; private set; } = learnedAt + LeaseOverlap.EndsWithin;

    /// <param name="remaining">The time left on the voter's grants to earlier epochs, including the margin for clock drift.</param>
    public void OnConfirmed(NodeId voter, TimeSpan remaining, VoterConfiguration voters, Instant now)
    {
        _replies.Add(new Reply(voter, now + remaining));
        foreach (var (_, at) in _replies)
        {
            if (at < EndsAt && voters.IsMajority(v => _replies.Exists(r => r.Voter == v && r.GrantEnds <= at)))
                EndsAt = at;
        }
    }
}
