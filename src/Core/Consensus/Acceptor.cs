using System.Diagnostics;
using Failover.Core.Leases;

namespace Failover.Core.Consensus;

/// <summary>The memory of an acceptor, which it must never lose.</summary>
/// <param name="Promised">No ballot below this may be accepted.</param>
/// <param name="AcceptedAt">The ballot of <paramref name="State"/>.</param>
internal sealed record AcceptorState(Ballot Promised, Ballot AcceptedAt, FormationState? State)
{
    /// <summary>An empty memory: a new acceptor's, or that of one whose disk was lost. Nobody here can tell them apart.</summary>
    public static AcceptorState Initial { get; } = new(Ballot.None, Ballot.None, null) { Forgetful = true };

    /// <summary>Nothing is known of what was promised and accepted before this memory began.</summary>
    public bool Forgetful { get; init; }
}

internal abstract record AcceptorInput
{
    private AcceptorInput() { }

    /// <summary>A proposer asks.</summary>
    public sealed record Asked(NodeId From, RegisterMessage Message) : AcceptorInput;

    /// <summary>A primary's heartbeat asks to renew its lease, or gives it back.</summary>
    /// <param name="Known">The newest version of the formation's state that the primary knows.</param>
    public sealed record Claimed(
        NodeId From,
        Incarnation Incarnation,
        long Known,
        Instant SentAt,
        IReadOnlyList<LeaseClaim> Claims
    ) : AcceptorInput
    {
        internal LeaseTerms? Terms { get; init; }

        /// <summary>The acceptor's state on disk while a newer one is being written; otherwise null.</summary>
        internal AcceptorState? Durable { get; init; }
    }

    /// <summary>The kernel says that the process is gone.</summary>
    public sealed record ProcessGone(NodeId Node, Incarnation Incarnation) : AcceptorInput;

    /// <summary>A committed state was heard of.</summary>
    public sealed record Learned(FormationState State) : AcceptorInput;

    /// <summary>
    /// Another voter remembers this state. With too few of them for a majority nobody can say what is committed, and those
    /// who remember must be found even so.
    /// </summary>
    public sealed record Remembered(FormationState State) : AcceptorInput;

    /// <summary>Another acceptor answered <see cref="AcceptorEffect.Ask"/>.</summary>
    public sealed record RecoveryResponse(NodeId From, RegisterMessage Message) : AcceptorInput;

    public sealed record DeadlineReached : AcceptorInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <param name="Released">The lease is given back rather than renewed.</param>
internal readonly record struct LeaseClaim(PartitionId Partition, Epoch Epoch, bool Released)
{
    /// <summary>The claimant has not committed its barrier, and may be waiting for its predecessor.</summary>
    internal bool IsPromoting { get; init; }
}

/// <param name="Granted">Whether the lease is granted.</param>
internal readonly record struct LeaseAnswer(PartitionId Partition, Epoch Epoch, bool Granted)
{
    /// <summary>For how long earlier epochs may still rely on the voter. Null unless it knows, and the claimant is being promoted.</summary>
    internal TimeSpan? PredecessorEndsIn { get; init; }
}

internal abstract record AcceptorEffect
{
    private AcceptorEffect() { }

    /// <summary>
    /// Must be on disk before any later effect other than <see cref="AnswerClaims"/> is carried out. If that fails the acceptor
    /// must fall silent.
    /// </summary>
    public sealed record Persist(AcceptorState State) : AcceptorEffect;

    public sealed record Response(NodeId To, RegisterMessage Message) : AcceptorEffect;

    /// <summary>Ask another acceptor; what it says comes back as <see cref="AcceptorInput.RecoveryResponse"/>.</summary>
    public sealed record Ask(NodeId Voter, RegisterMessage Message) : AcceptorEffect;

    /// <param name="SentAt">The heartbeat's instant on the primary's own clock, given back unchanged.</param>
    /// <param name="Incarnation">The process that asked: the instant means nothing to another one.</param>
    public sealed record AnswerClaims(
        NodeId To,
        Incarnation Incarnation,
        Instant SentAt,
        IReadOnlyList<LeaseAnswer> Answers
    ) : AcceptorEffect
    {
        internal TimeSpan? ValidFor { get; init; }
    }
}

/// <summary>
/// One voter of the view register: a CASPaxos acceptor that also guards the leases it granted. Because a state that
/// deposes a primary needs a majority to be accepted, and a majority must not hold a grant to it, a wrong suspicion
/// cannot depose a healthy primary.
/// </summary>
/// <param name="formation">The formation that this node is known to belong to; null if it has never heard of a committed state.</param>
/// <remarks>Pure; exactly one owner drives it and carries the effects out in their order.</remarks>
internal sealed class Acceptor(
    AcceptorState recovered,
    LeaseGrants grants,
    NodeId self,
    Incarnation incarnation,
    FormationId? formation = null
)
{
    private readonly AcceptorRecovery _acceptorRecovery = new(self, incarnation);
    private FormationId? _bootstrapped = formation;

    public AcceptorState State { get; private set; } =
        Mutant.ForgetPromise ? new(Ballot.None, Ballot.None, null) { Forgetful = recovered.Forgetful } : recovered;

    /// <summary>When <see cref="Step"/> must next be called; null when only events can change anything.</summary>
    public Instant? NextDeadline => IsForgetful ? _acceptorRecovery.NextDeadline : null;

    /// <summary>
    /// A voter that may have forgotten its votes takes part in nothing but a founding, until the others have told what it
    /// may have promised and accepted.
    /// </summary>
    private bool IsForgetful => State.Forgetful && !Mutant.VoteWithoutMemory;

    /// <summary>
    /// The state that it accepted belongs to a formation that was founded, and not only to an attempt: there is a later state than the first, or a committed
    /// one was heard of.
    /// </summary>
    private bool RemembersFormation =>
        !IsForgetful && State.State is { } state && (state.Version > 1 || state.Formation == _bootstrapped);

    public void Step(AcceptorInput input, Instant now, ICollection<AcceptorEffect> effects)
    {
        if (input is AcceptorInput.Learned { State.Formation: var learnedOf })
        {
            _bootstrapped ??= learnedOf;
            DiscardFailedBootstrap(effects);
        }
        switch (input)
        {
            case AcceptorInput.Asked { Message: RegisterMessage.Prepare prepare } asked:
                OnPrepare(asked.From, prepare, now, effects);
                break;
            case AcceptorInput.Asked { Message: RegisterMessage.Accept accept } asked:
                OnAccept(asked.From, accept, now, effects);
                break;
            case AcceptorInput.Claimed claimed:
                OnClaimed(claimed, now, effects);
                break;
            case AcceptorInput.ProcessGone gone:
                if (grants.ProcessGone(gone.Node, gone.Incarnation))
                    RenewPromise(now, effects);
                break;
            case AcceptorInput.Learned learned when IsForgetful:
                _acceptorRecovery.Begin(learned.State, State.Promised, now, effects);
                break;
            case AcceptorInput.Remembered remembered when IsForgetful:
                // A first state may be one of a founding that is under way.
                if (remembered.State.Version > 1)
                    _acceptorRecovery.Begin(remembered.State, State.Promised, now, effects);
                break;
            case AcceptorInput.RecoveryResponse response when IsForgetful:
                if (_acceptorRecovery.Heard(response.From, response.Message, now, effects) is { } recalled)
                    Recall(recalled, effects);
                break;
            case AcceptorInput.DeadlineReached when IsForgetful:
                _acceptorRecovery.AskAgain(now, effects);
                break;
            case AcceptorInput.Learned
            or AcceptorInput.Remembered
            or AcceptorInput.RecoveryResponse
            or AcceptorInput.DeadlineReached:
                break; // It remembers.
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        Invariant.Holds(State.AcceptedAt <= State.Promised);
    }

    private void OnPrepare(
        NodeId from,
        RegisterMessage.Prepare prepare,
        Instant now,
        ICollection<AcceptorEffect> effects
    )
    {
        if (prepare.Ballot < State.Promised)
        {
            effects.Add(new AcceptorEffect.Response(from, new RegisterMessage.Conflict(prepare.Ballot, State.Promised)));
            return;
        }

        // A repeated prepare of the promised ballot is a lost answer asked for again: nothing new to persist.
        if (prepare.Ballot > State.Promised)
        {
            State = State with { Promised = prepare.Ballot };
            effects.Add(new AcceptorEffect.Persist(State));
        }

        effects.Add(new AcceptorEffect.Response(from, PromiseAt(prepare.Ballot, now)));
    }

    private void OnAccept(NodeId from, RegisterMessage.Accept accept, Instant now, ICollection<AcceptorEffect> effects)
    {
        if (accept.Ballot < State.Promised)
        {
            effects.Add(new AcceptorEffect.Response(from, new RegisterMessage.Conflict(accept.Ballot, State.Promised)));
            return;
        }

        // A founding is carried out by those who have no memory yet, each under a promise of its own.
        if (IsForgetful && (accept.State is { Version: > 1 } || accept.Ballot != State.Promised))
            return;
        // A voter that promised before it had its memory back and one that has lost it since look like a majority without any.
        // A voter that remembers a formation lets nobody found a second one, or say that there is none.
        if (RemembersFormation && (accept.State is null || IsAnotherBootstrap(accept.State)))
            return;
        if (accept.State is { } next && grants.Blocks(next, State.State, now) is { } blocked)
        {
            effects.Add(
                new AcceptorEffect.Response(
                    from,
                    new RegisterMessage.Leased(accept.Ballot, blocked.Remaining, blocked.Holder)
                )
            );
            return;
        }

        if (State.AcceptedAt != accept.Ballot)
        {
            State = new AcceptorState(accept.Ballot, accept.Ballot, accept.State)
            {
                Forgetful = IsForgetful && accept.State is null,
            };
            effects.Add(new AcceptorEffect.Persist(State));
        }

        effects.Add(new AcceptorEffect.Response(from, new RegisterMessage.Accepted(accept.Ballot)));
    }

    /// <summary>
    /// Proposers ignore a promise that names another formation. A voter that accepted the losing one of two bootstraps therefore
    /// recovers its votes from the others, or it would not count until they decide something without it.
    /// </summary>
    private void DiscardFailedBootstrap(ICollection<AcceptorEffect> effects)
    {
        if (State.State is not { Version: 1 } accepted || accepted.Formation == _bootstrapped)
            return;
        State = AcceptorState.Initial with { Promised = State.Promised };
        effects.Add(new AcceptorEffect.Persist(State));
    }

    private bool IsAnotherBootstrap(FormationState state) =>
        state.Version == 1 && state.Formation != State.State!.Formation;

    private void OnClaimed(AcceptorInput.Claimed claimed, Instant now, ICollection<AcceptorEffect> effects)
    {
        var freed = grants.Saw(claimed.From, claimed.Incarnation);
        if (claimed.Claims.Count > 0)
            freed |= Answer(claimed, now, effects);
        if (freed)
            RenewPromise(now, effects);
    }

    /// <returns>Whether a lease was given back.</returns>
    private bool Answer(AcceptorInput.Claimed claimed, Instant now, ICollection<AcceptorEffect> effects)
    {
        var freed = false;
        var answers = new LeaseAnswer[claimed.Claims.Count];
        for (var i = 0; i < answers.Length; i++)
        {
            var (partition, epoch, released) = claimed.Claims[i];
            if (released)
                freed |= grants.Release(partition, claimed.From, claimed.Incarnation, epoch, claimed.SentAt);
            var granted =
                !released
                && !IsForgetful
                && WouldSurviveCrash(claimed, partition, epoch)
                && grants.Renew(
                    partition,
                    claimed.From,
                    claimed.Incarnation,
                    epoch,
                    claimed.Known,
                    claimed.SentAt,
                    claimed.Terms,
                    State.State,
                    now
                );
            answers[i] = new LeaseAnswer(partition, epoch, granted)
            {
                PredecessorEndsIn =
                    granted && claimed.Claims[i].IsPromoting ? Confirm(claimed, partition, epoch, now) : null,
            };
        }

        effects.Add(
            new AcceptorEffect.AnswerClaims(claimed.From, claimed.Incarnation, claimed.SentAt, answers)
            {
                ValidFor = claimed.Terms?.ValidFor,
            }
        );
        return freed;
    }

    /// <summary>Only an epoch on disk keeps the voter from granting an earlier one after a restart.</summary>
    private TimeSpan? Confirm(AcceptorInput.Claimed claimed, PartitionId partition, Epoch epoch, Instant now) =>
        State.State is { } accepted
        && accepted.ViewOf(partition)?.Epoch == epoch
        && (claimed.Durable ?? State).State?.ViewOf(partition)?.Epoch == epoch
            ? grants.Confirm(partition, epoch, accepted, now)
            : null;

    /// <summary>
    /// A grant does not wait for a write in flight, so both the old and the new state must allow it. The new one must, because its
    /// acceptance is sent without another look at the leases. The old one must, because a crash may bring it back:
    /// (1) the disk holds a successor that only this voter accepted, (2) a higher ballot restores the primary, in memory,
    /// (3) the primary gets a grant, (4) the voter restarts and accepts the successor again at once, because its quarantine
    /// protects only the epochs in the recovered state and later ones. Promised ballots have no bearing on grants.
    /// </summary>
    private static bool WouldSurviveCrash(AcceptorInput.Claimed claimed, PartitionId partition, Epoch epoch) =>
        claimed.Durable is not { } durable
        || (
            (!durable.Forgetful || Mutant.VoteWithoutMemory)
            && LeaseGrants.Allows(durable.State, partition, claimed.From, epoch, claimed.Known)
        );

    /// <summary>The leases for a promise that has waited for the disk, while grants were renewed or ran out.</summary>
    internal IReadOnlyList<HeldLease> LeasesAt(Instant now) => grants.Held(State.State, now);

    /// <summary>
    /// The proposer that has this voter's promise may be waiting for the lease that has just ended. So it is told now, not when
    /// it asks again. If it no longer waits, it ignores the answer.
    /// </summary>
    private void RenewPromise(Instant now, ICollection<AcceptorEffect> effects)
    {
        if (State.Promised > State.AcceptedAt)
            effects.Add(new AcceptorEffect.Response(State.Promised.Proposer, PromiseAt(State.Promised, now)));
    }

    private RegisterMessage.Promise PromiseAt(Ballot ballot, Instant now) =>
        new(ballot, State.AcceptedAt, State.State, LeasesAt(now))
        {
            Forgetful = IsForgetful,
            IsFounded = _bootstrapped is not null,
        };

    private void Recall(AcceptorState recalled, ICollection<AcceptorEffect> effects)
    {
        // What it promised in this life binds it, too.
        State = recalled with { Promised = recalled.Promised > State.Promised ? recalled.Promised : State.Promised };
        effects.Add(new AcceptorEffect.Persist(State));
    }
}
