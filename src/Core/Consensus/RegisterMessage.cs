namespace Failover.Core.Consensus;

/// <summary>What voters say to each other: proposers and acceptors (CASPaxos, Rystsov 2018, §2.2), and news of what is committed.</summary>
internal abstract record RegisterMessage
{
    private RegisterMessage() { }

    /// <summary>Asks for a promise to accept nothing older than <paramref name="Ballot"/>.</summary>
    public sealed record Prepare(Ballot Ballot) : RegisterMessage;

    /// <param name="Ballot">The promised ballot.</param>
    /// <param name="AcceptedAt">The ballot of the newest accepted state; <see cref="Ballot.None"/> if there is none.</param>
    /// <param name="Leases">The leases for which this acceptor would refuse a state now, and for how long.</param>
    public sealed record Promise(
        Ballot Ballot,
        Ballot AcceptedAt,
        FormationState? State,
        IReadOnlyList<HeldLease> Leases
    ) : RegisterMessage
    {
        /// <summary>
        /// The acceptor has no memory, and may have had one: its promise binds it from now on and says nothing about before.
        /// </summary>
        public bool Forgetful { get; init; }

        /// <summary>The acceptor knows that a state was committed, so an empty voter may be one that has lost its votes.</summary>
        internal bool IsFounded { get; init; }
    }

    /// <summary>Asks to accept a state; null confirms that no formation exists yet.</summary>
    public sealed record Accept(Ballot Ballot, FormationState? State) : RegisterMessage;

    public sealed record Accepted(Ballot Ballot) : RegisterMessage;

    /// <summary>A newer ballot was promised meanwhile.</summary>
    public sealed record Conflict(Ballot Ballot, Ballot Promised) : RegisterMessage;

    /// <summary>News: this state is committed.</summary>
    public sealed record Committed(FormationState State) : RegisterMessage;

    /// <summary>The sender has seen a sign of a newer committed state than it knows; answered with <see cref="Committed"/>.</summary>
    public sealed record StateRequest : RegisterMessage
    {
        public static readonly StateRequest Instance = new();
    }

    /// <summary>The state deposes a primary that this acceptor still grants a lease: ask again then.</summary>
    public sealed record Leased(Ballot Ballot, TimeSpan RetryAfter, NodeId Holder) : RegisterMessage;
}

/// <summary>An acceptor's promise to a primary: no state with a later epoch of the partition for this long.</summary>
internal readonly record struct HeldLease(PartitionId Partition, Epoch Epoch, NodeId Holder, TimeSpan Remaining)
{
    /// <summary>The newest version that the holder knows, if it is older than what the acceptor has accepted; null: it stands in no later version's way.</summary>
    public long? Known { get; init; }

    /// <summary>The holder has exited, and the grant is short enough for its successor to wait it out.</summary>
    internal bool MayOverlap { get; init; }

    /// <summary>Whether a state deposes the holder, or counts on voters that it does not know yet.</summary>
    public bool Forbids(FormationState state) =>
        Known < state.LeasesNeed
        || (
            state.ViewOf(Partition) is { } view
            && view.Epoch > Epoch
            && !(MayOverlap && view.Epoch == Epoch.Next && Leases.LeaseOverlap.Applies(view))
        );
}
