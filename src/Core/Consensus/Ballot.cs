namespace Failover.Core.Consensus;

/// <summary>
/// A Paxos ballot, ordered by round first. The incarnation makes it unique, so a restarted proposer that has lost its round counter never
/// reuses one.
/// </summary>
internal readonly record struct Ballot(long Round, NodeId Proposer, Incarnation Incarnation) : IComparable<Ballot>
{
    /// <summary>Below every ballot that was ever used.</summary>
    public static readonly Ballot None;

    public int CompareTo(Ballot other)
    {
        var byRound = Round.CompareTo(other.Round);
        if (byRound != 0)
            return byRound;
        var byProposer = Proposer.CompareTo(other.Proposer);
        return byProposer != 0 ? byProposer : Incarnation.CompareTo(other.Incarnation);
    }

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"{Round}/{Proposer}";
}
