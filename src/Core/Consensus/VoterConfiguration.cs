namespace Failover.Core.Consensus;

/// <summary>The voting nodes. During a voter change, majorities of both lists are needed (joint consensus).</summary>
/// <param name="Voters">The current list; during a change, the new one.</param>
/// <param name="Previous">The old list during a change; otherwise empty.</param>
internal readonly record struct VoterConfiguration(ImmutableArray<NodeId> Voters, ImmutableArray<NodeId> Previous)
{
    public static implicit operator VoterConfiguration(ImmutableArray<NodeId> voters) => new(voters, []);

    /// <summary>The voters of both lists, the current ones first.</summary>
    public IEnumerable<NodeId> All => Previous.IsEmpty ? Voters : Voters.Union(Previous);

    /// <summary>Each of these lists must reach a majority.</summary>
    internal ImmutableArray<ImmutableArray<NodeId>> Lists => Previous.IsEmpty ? [Voters] : [Voters, Previous];

    public bool IsMajority(Func<NodeId, bool> votes) => IsMajority(Voters, votes) && IsMajority(Previous, votes);

    /// <summary>Whether the nodes intersect every majority. Half of an even-sized list is enough.</summary>
    internal bool IsInEveryMajority(Func<NodeId, bool> votes) =>
        Lists.All(list => list.Count(votes) > list.Length - FormationState.MajorityOf(list.Length));

    private static bool IsMajority(ImmutableArray<NodeId> list, Func<NodeId, bool> votes) =>
        list.IsEmpty || list.Count(votes) >= FormationState.MajorityOf(list.Length);
}
