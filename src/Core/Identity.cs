namespace Failover.Core;

/// <summary>A node's configured name (<c>failover.node</c>); unique in the formation and compared ordinally.</summary>
internal readonly record struct NodeId(string Value) : IComparable<NodeId>
{
    public int CompareTo(NodeId other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value ?? "";
}

/// <summary>One run of a node's process. It increases with every start, so a higher one proves that lower ones have exited.</summary>
internal readonly record struct Incarnation(long Value) : IComparable<Incarnation>
{
    public int CompareTo(Incarnation other) => Value.CompareTo(other.Value);

    public static bool operator <(Incarnation left, Incarnation right) => left.Value < right.Value;

    public static bool operator >(Incarnation left, Incarnation right) => left.Value > right.Value;

    public static bool operator <=(Incarnation left, Incarnation right) => left.Value <= right.Value;

    public static bool operator >=(Incarnation left, Incarnation right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>Identifies a node's data. It is generated with an empty data directory, so it changes when the data is lost.</summary>
internal readonly record struct DataId(Guid Value)
{
    public override string ToString() => Value.ToString("N")[..8];
}

/// <summary>A node together with its data. A node that has lost its data is a different replica.</summary>
internal readonly record struct ReplicaId(NodeId Node, DataId Data)
{
    public override string ToString() => $"{Node}/{Data}";
}

/// <summary>The identity of a whole formation, chosen once when its first state is committed.</summary>
internal readonly record struct FormationId(Guid Value)
{
    public override string ToString() => Value.ToString("D");
}

/// <summary>One replicated map with its own primary, numbered from 0.</summary>
internal readonly record struct PartitionId(int Value) : IComparable<PartitionId>
{
    public int CompareTo(PartitionId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>The term of one primary of one partition. Replicas reject messages from older epochs.</summary>
internal readonly record struct Epoch(long Value) : IComparable<Epoch>
{
    public static readonly Epoch None;

    public Epoch Next => new(Value + 1);

    public int CompareTo(Epoch other) => Value.CompareTo(other.Value);

    public static bool operator <(Epoch left, Epoch right) => left.Value < right.Value;

    public static bool operator >(Epoch left, Epoch right) => left.Value > right.Value;

    public static bool operator <=(Epoch left, Epoch right) => left.Value <= right.Value;

    public static bool operator >=(Epoch left, Epoch right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>
/// An entry's position in a partition's log. <paramref name="Sequence"/> numbers entries from 1 without gaps; the zero position precedes
/// the first entry. Two logs that contain the same position are identical up to it (Raft's log matching property, §5.3).
/// </summary>
internal readonly record struct Position(Epoch Epoch, long Sequence) : IComparable<Position>
{
    public static readonly Position Zero;

    /// <summary>
    /// The version of what the entry writes. After a restore or a loss of writes, the epoch is added to the sequence, so versions jump while the
    /// log stays contiguous. Both grow along a log, and so does their sum.
    /// </summary>
    internal long Version =>
        Epoch >= Consensus.RestoredEpochs.First && !Mutant.KeepVersions ? Epoch.Value + Sequence : Sequence;

    public int CompareTo(Position other)
    {
        var byEpoch = Epoch.CompareTo(other.Epoch);
        return byEpoch != 0 ? byEpoch : Sequence.CompareTo(other.Sequence);
    }

    public static bool operator <(Position left, Position right) => left.CompareTo(right) < 0;

    public static bool operator >(Position left, Position right) => left.CompareTo(right) > 0;

    public static bool operator <=(Position left, Position right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Position left, Position right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"{Epoch}:{Sequence}";
}

/// <summary>Unix time in milliseconds. Used for the history and for raising epochs, never to detect a failure.</summary>
internal readonly record struct WallTime(long UnixMilliseconds);
