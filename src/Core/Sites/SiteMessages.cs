using Failover.Core.Consensus;

namespace Failover.Core.Sites;

/// <summary>The witness's record of the active site. Records are numbered consecutively, and each number is used once.</summary>
/// <param name="Number">0 if the witness has no record yet.</param>
internal sealed record WitnessRecord(long Number, long Term, string Holder)
{
    public static readonly WitnessRecord None = new(0, 0, "");

    /// <summary>The ID of the witness that stores it, or is to store it.</summary>
    internal Guid? Witness { get; init; }

    /// <summary>Empty in a record that an older release stored.</summary>
    internal SiteLeases Leases { get; init; } = SiteLeases.None;

    public bool Equals(WitnessRecord? other) => (Number, Term, Holder) == (other?.Number, other?.Term, other?.Holder);

    public override int GetHashCode() => HashCode.Combine(Number, Term, Holder);
}

internal closed record SiteInput
{
    public sealed record DeadlineReached : SiteInput
    {
        public static readonly DeadlineReached Instance = new();
    }

    /// <summary>This site's current status.</summary>
    public sealed record Observed(SiteReport Own) : SiteInput;

    /// <param name="AskedAt">When <see cref="SiteEffect.AskOther"/> was issued, on this process's clock.</param>
    /// <param name="Granted">The term that the lease is granted for; null if none is granted.</param>
    public sealed record OtherAnswered(Instant AskedAt, SiteReport Other, long? Granted) : SiteInput;

    /// <param name="Newest">The newest record.</param>
    /// <param name="IsWritten"><see cref="SiteEffect.WriteWitness"/> stored it. False if its number was taken, or after a read.</param>
    public sealed record WitnessAnswered(Instant AskedAt, WitnessRecord Newest, bool IsWritten) : SiteInput;

    /// <summary>An operator wants this site to take over.</summary>
    public sealed record TakeoverOrdered : SiteInput
    {
        public static readonly TakeoverOrdered Instance = new();

        /// <summary>Proceed without the agreed witness: the operator guarantees that the other site is down.</summary>
        internal bool IsForced { get; init; }

        /// <inheritdoc cref="Consensus.Change.By"/>
        internal string? By { get; init; }
    }
}

/// <summary>An action for the host of a <see cref="SiteCoordinator"/>. A failed request gets no reply.</summary>
internal closed record SiteEffect
{
    /// <summary>Request the other site's status.</summary>
    /// <param name="Term">The term to request a lease for; null to request none.</param>
    public sealed record AskOther(Instant AskedAt, long? Term) : SiteEffect;

    public sealed record ReadWitness(Instant AskedAt) : SiteEffect;

    /// <summary>Add the record, unless its number is taken.</summary>
    public sealed record WriteWitness(Instant AskedAt, WitnessRecord Record) : SiteEffect;

    /// <summary>Propose the change to this formation's register. There is no reply: the state shows the outcome.</summary>
    public sealed record Propose(Change Change) : SiteEffect;
}
