using Failover.Core.Consensus;

namespace Failover.Core.Sites;

/// <summary>The witness's record of who reigns. Each record has the next number, and a number is given out once.</summary>
/// <param name="Number">0: there is nothing yet.</param>
internal sealed record WitnessRecord(long Number, long Term, string Holder)
{
    public static readonly WitnessRecord None = new(0, 0, "");

    /// <summary>The witness that it is in, or is meant for.</summary>
    internal Guid? Witness { get; init; }

    /// <summary>None if an older release wrote it.</summary>
    internal SiteLeases Holds { get; init; } = SiteLeases.None;

    public bool Equals(WitnessRecord? other) => (Number, Term, Holder) == (other?.Number, other?.Term, other?.Holder);

    public override int GetHashCode() => HashCode.Combine(Number, Term, Holder);
}

/// <summary>What happened, as a <see cref="SiteCoordinator"/> is told.</summary>
internal abstract record SiteInput
{
    private SiteInput() { }

    public sealed record DeadlineReached : SiteInput
    {
        public static readonly DeadlineReached Instance = new();
    }

    /// <summary>How this site stands.</summary>
    public sealed record Observed(SiteReport Own) : SiteInput;

    /// <param name="AskedAt">When <see cref="SiteEffect.AskOther"/> was asked for, on this process's clock.</param>
    /// <param name="Granted">The term for which time is granted; null if none is.</param>
    public sealed record OtherAnswered(Instant AskedAt, SiteReport Other, long? Granted) : SiteInput;

    /// <param name="Newest">The newest record.</param>
    /// <param name="IsWritten">It is the one that <see cref="SiteEffect.WriteWitness"/> asked for. False: its number was taken, or nothing was to be written.</param>
    public sealed record WitnessAnswered(Instant AskedAt, WitnessRecord Newest, bool IsWritten) : SiteInput;

    /// <summary>An operator wants this site to take over.</summary>
    public sealed record TakeoverOrdered : SiteInput
    {
        public static readonly TakeoverOrdered Instance = new();

        /// <summary>Even without the pair's witness: the operator vouches that the other site is down.</summary>
        internal bool IsForced { get; init; }

        /// <inheritdoc cref="Consensus.Change.By"/>
        internal string? By { get; init; }
    }
}

/// <summary>A task that a <see cref="SiteCoordinator"/> gives its host. A failed request is left unanswered.</summary>
internal abstract record SiteEffect
{
    private SiteEffect() { }

    /// <summary>Ask the other site how it stands.</summary>
    /// <param name="Term">For which it is to grant this site time; null: for none.</param>
    public sealed record AskOther(Instant AskedAt, long? Term) : SiteEffect;

    public sealed record ReadWitness(Instant AskedAt) : SiteEffect;

    /// <summary>Add the record, unless its number is taken.</summary>
    public sealed record WriteWitness(Instant AskedAt, WitnessRecord Record) : SiteEffect;

    /// <summary>Propose the change to this formation's register; its outcome shows in the state.</summary>
    public sealed record Propose(Change Change) : SiteEffect;
}
