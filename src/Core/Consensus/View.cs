namespace Failover.Core.Consensus;

/// <summary>The primary of one partition in one epoch, and the replicas that hold everything it has acknowledged.</summary>
/// <param name="Epoch">Increases with every change of primary, but not with changes of the in-sync set.</param>
/// <param name="Primary">The one replica that may acknowledge in this epoch.</param>
/// <param name="InSync">Ordered by node; always contains the primary.</param>
internal sealed record View(Epoch Epoch, ReplicaId Primary, ImmutableArray<ReplicaId> InSync)
{
    private const int UncleanKept = 8;

    /// <summary>The primary replicates another site's log, and acknowledges no writes.</summary>
    public bool Follows { get; init; }

    /// <summary>The process whose log the promotion was decided on; default if unknown. A later process must be promoted again.</summary>
    internal Incarnation PrimaryRun { get; init; }

    /// <summary>The latest epochs whose primaries may have lacked acknowledged entries: they were forced, or had restarted.</summary>
    internal ImmutableArray<Epoch> Unclean { get; init; } = [];

    internal View AsUnclean() => this with { Unclean = [.. Unclean.TakeLast(UncleanKept - 1), Epoch] };

    /// <summary>Whether an epoch in this range may be unclean. That includes epochs too old to be listed.</summary>
    internal bool MayBeUnclean(Epoch after, Epoch through) =>
        Unclean.Any(epoch => epoch > after && epoch <= through)
        || (Unclean.Length == UncleanKept && after < Unclean[0]);

    /// <summary>The lowest epoch that the last restore or loss of writes allows.</summary>
    internal Epoch Floor { get; init; }

    internal bool IsBelowFloor => Epoch < Floor;

    /// <summary>Writes may have been lost, and an earlier epoch would reissue their versions. Only a site can be below it, until its next term.</summary>
    internal Epoch WritableFrom { get; init; }

    /// <summary>The nodes that keep a replica, in order. Empty: every data node.</summary>
    internal ImmutableArray<NodeId> Placement { get; init; } = [];

    /// <summary>The state version that last changed <see cref="Placement"/>, or added a node while it was empty.</summary>
    internal long PlacedAt { get; init; }

    internal bool Allows(NodeId node) => Placement.IsEmpty || Placement.Contains(node);

    public bool Contains(ReplicaId replica) => InSync.Contains(replica);

    /// <summary>The in-sync replica on <paramref name="node"/>, if any.</summary>
    public ReplicaId? On(NodeId node)
    {
        foreach (var replica in InSync)
        {
            if (replica.Node == node)
                return replica;
        }

        return null;
    }

    internal View With(ReplicaId replica) =>
        this with
        {
            // A node has one replica per partition, so the new one replaces any older one.
            InSync = [.. InSync.Where(r => r.Node != replica.Node).Append(replica).OrderBy(r => r.Node)],
        };

    internal View Without(ReplicaId replica) => this with { InSync = InSync.Remove(replica) };

    public bool Equals(View? other) =>
        other is not null
        && Epoch == other.Epoch
        && Follows == other.Follows
        && Floor == other.Floor
        && PlacedAt == other.PlacedAt
        && Primary == other.Primary
        && InSync.AsSpan().SequenceEqual(other.InSync.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Epoch, Primary, InSync.Length);

    public override string ToString() => $"epoch {Epoch}: {Primary} with [{string.Join(", ", InSync)}]";
}
