namespace Failover.Core.Consensus;

/// <summary>Whose majority decides. While the list of voters changes, majorities of both lists are needed.</summary>
/// <param name="Voters">The list that counts. During a change it is the new one.</param>
/// <param name="Previous">The list before the change that is under way; empty when there is none.</param>
internal readonly record struct VoterConfiguration(ImmutableArray<NodeId> Voters, ImmutableArray<NodeId> Previous)
{
    public static implicit operator VoterConfiguration(ImmutableArray<NodeId> voters) => new(voters, []);

    /// <summary>Everybody whose vote may be needed, the voters first.</summary>
    public IEnumerable<NodeId> All => Previous.IsEmpty ? Voters : Voters.Union(Previous);

    /// <summary>The lists of which a majority each is needed.</summary>
    internal ImmutableArray<ImmutableArray<NodeId>> Lists => Previous.IsEmpty ? [Voters] : [Voters, Previous];

    public bool IsMajority(Func<NodeId, bool> votes) => IsMajority(Voters, votes) && IsMajority(Previous, votes);

    /// <summary>Whether each majority has one of them: without them nothing was decided. Of an even number, half is enough.</summary>
    internal bool IsInEveryMajority(Func<NodeId, bool> votes) =>
        Lists.All(list => list.Count(votes) > list.Length - FormationState.MajorityOf(list.Length));

    private static bool IsMajority(ImmutableArray<NodeId> list, Func<NodeId, bool> votes) =>
        list.IsEmpty || list.Count(votes) >= FormationState.MajorityOf(list.Length);
}
