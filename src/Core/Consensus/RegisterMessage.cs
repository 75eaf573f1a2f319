namespace Failover.Core.Consensus;

/// <summary>Messages between proposers and acceptors (CASPaxos, Rystsov 2018, §2.2), and commit notifications.</summary>
internal closed record RegisterMessage
{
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
        /// <summary>The acceptor may have lost its votes: the promise binds from now on, but proves nothing about the past.</summary>
        public bool Forgetful { get; init; }

        /// <summary>The acceptor knows that a state was committed, so an empty voter may be one that has lost its votes.</summary>
        internal bool IsBootstrapped { get; init; }
    }

    /// <summary>Asks to accept a state; null confirms that no formation exists yet.</summary>
    public sealed record Accept(Ballot Ballot, FormationState? State) : RegisterMessage;

    public sealed record Accepted(Ballot Ballot) : RegisterMessage;

    /// <summary>The acceptor has promised a higher ballot.</summary>
    public sealed record Conflict(Ballot Ballot, Ballot Promised) : RegisterMessage;

    public sealed record Committed(FormationState State) : RegisterMessage;

    /// <summary>The sender has seen that a newer committed state exists. The reply is <see cref="Committed"/>.</summary>
    public sealed record StateRequest : RegisterMessage
    {
        public static readonly StateRequest Instance = new();
    }

    /// <summary>The state would depose a primary that still holds a lease from this acceptor.</summary>
    public sealed record Leased(Ballot Ballot, TimeSpan RetryAfter, NodeId Holder) : RegisterMessage;
}

/// <summary>An acceptor's promise to a primary not to accept a later epoch of the partition for the remaining time.</summary>
internal readonly record struct HeldLease(PartitionId Partition, Epoch Epoch, NodeId Holder, TimeSpan Remaining)
{
    /// <summary>The holder's newest known version, if it predates the accepted voter change; otherwise null.</summary>
    public long? Known { get; init; }

    /// <summary>The holder has exited, and the grant is short enough for its successor to wait it out.</summary>
    internal bool MayOverlap { get; init; }

    /// <summary>Whether the state deposes the holder, or requires voters that the holder does not know yet.</summary>
    public bool Forbids(FormationState state) =>
        Known < state.LeasesNeed
        || (
            state.ViewOf(Partition) is { } view
            && view.Epoch > Epoch
            && !(MayOverlap && view.Epoch == Epoch.Next && Leases.LeaseOverlap.Applies(view))
        );
}
