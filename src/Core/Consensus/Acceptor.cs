using System.Diagnostics;
using Failover.Core.Leases;

namespace Failover.Core.Consensus;

/// <summary>An acceptor's durable state.</summary>
/// <param name="Promised">No ballot below this may be accepted.</param>
/// <param name="AcceptedAt">The ballot of <paramref name="State"/>.</param>
internal sealed record AcceptorState(Ballot Promised, Ballot AcceptedAt, FormationState? State)
{
    /// <summary>The state of a new acceptor, or of one that lost its disk. The two cannot be distinguished.</summary>
    public static AcceptorState Initial { get; } = new(Ballot.None, Ballot.None, null) { Forgetful = true };

    /// <summary>Earlier promises and accepted values may have been lost.</summary>
    public bool Forgetful { get; init; }
}

internal closed record AcceptorInput
{
    /// <summary>A request from a proposer.</summary>
    public sealed record Asked(NodeId From, RegisterMessage Message) : AcceptorInput;

    /// <summary>A primary's heartbeat renews or releases its leases.</summary>
    /// <param name="Known">The newest version of the formation's state that the primary knows.</param>
    public sealed record Claimed(
        NodeId From,
        Incarnation Incarnation,
        long Known,
        Instant SentAt,
        IReadOnlyList<LeaseClaim> Claims
    ) : AcceptorInput
    {
        internal LeaseTerms Terms { get; init; }

        /// <summary>The acceptor's state on disk while a newer one is being written; otherwise null.</summary>
        internal AcceptorState? Durable { get; init; }
    }

    /// <summary>The kernel reports that the process has exited.</summary>
    public sealed record ProcessGone(NodeId Node, Incarnation Incarnation) : AcceptorInput;

    /// <summary>The node learned of a committed state.</summary>
    public sealed record Learned(FormationState State) : AcceptorInput;

    /// <summary>
    /// Another voter has accepted this state. If such voters are a minority, no state can be confirmed as committed, but recovery must
    /// still find them.
    /// </summary>
    public sealed record Remembered(FormationState State) : AcceptorInput;

    /// <summary>Another acceptor answered <see cref="AcceptorEffect.Ask"/>.</summary>
    public sealed record RecoveryResponse(NodeId From, RegisterMessage Message) : AcceptorInput;

    public sealed record DeadlineReached : AcceptorInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <param name="Released">The lease is released instead of renewed.</param>
internal readonly record struct LeaseClaim(PartitionId Partition, Epoch Epoch, bool Released)
{
    /// <summary>The claimant has not committed its barrier, and may be waiting for its predecessor.</summary>
    internal bool IsPromoting { get; init; }
}

internal readonly record struct LeaseAnswer(PartitionId Partition, Epoch Epoch, bool Granted)
{
    /// <summary>For how long earlier epochs may still rely on the voter. Null unless it knows, and the claimant is being promoted.</summary>
    internal TimeSpan? PredecessorEndsIn { get; init; }
}

internal closed record AcceptorEffect
{
    /// <summary>
    /// Must be durable before any later effect except <see cref="AnswerClaims"/> is executed. If the write fails, the acceptor must stop
    /// responding.
    /// </summary>
    public sealed record Persist(AcceptorState State) : AcceptorEffect;

    public sealed record Response(NodeId To, RegisterMessage Message) : AcceptorEffect;

    /// <summary>Send a request to another acceptor; its reply comes back as <see cref="AcceptorInput.RecoveryResponse"/>.</summary>
    public sealed record Ask(NodeId Voter, RegisterMessage Message) : AcceptorEffect;

    /// <param name="SentAt">The heartbeat's send time on the primary's clock, echoed unchanged.</param>
    /// <param name="Incarnation">The claiming process. The send time is valid only on its clock.</param>
    public sealed record AnswerClaims(
        NodeId To,
        Incarnation Incarnation,
        Instant SentAt,
        IReadOnlyList<LeaseAnswer> Answers
    ) : AcceptorEffect
    {
        internal TimeSpan ValidFor { get; init; }
    }
}

/// <summary>
/// One voter of the view register: a CASPaxos acceptor that also enforces the leases it granted. Deposing a primary takes a majority with
/// no live grant to it, so a false suspicion cannot depose a healthy primary.
/// </summary>
/// <param name="formation">This node's formation; null if it has never learned of a committed state.</param>
/// <remarks>A pure state machine: a single owner drives it and executes its effects in order.</remarks>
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

    /// <summary>When <see cref="Step"/> must next be called; null if no timer is needed.</summary>
    public Instant? NextDeadline => IsForgetful ? _acceptorRecovery.NextDeadline : null;

    /// <summary>A voter that may have lost its votes accepts only a bootstrap, until it has recovered them from the others.</summary>
    private bool IsForgetful => State.Forgetful && !Mutant.VoteWithoutMemory;

    /// <summary>
    /// The accepted state belongs to a completed bootstrap: its version is above 1, or its formation is known to be committed.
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
                // Version 1 may belong to a bootstrap that is still in progress.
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
                break; // Nothing to recover.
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
            effects.Add(
                new AcceptorEffect.Response(from, new RegisterMessage.Conflict(prepare.Ballot, State.Promised))
            );
            return;
        }

        // A repeated prepare is a retry after a lost reply: there is nothing new to persist.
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

        // An empty voter accepts only a bootstrap, and only at the ballot that it has promised itself.
        if (IsForgetful && (accept.State is { Version: > 1 } || accept.Ballot != State.Promised))
            return;
        // A voter that promised before its recovery and one that has since lost its disk look like an empty majority. So a voter that
        // knows a formation rejects a second bootstrap, and any proposal that no formation exists.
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

    /// <returns>Whether a lease was released.</returns>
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
                ValidFor = claimed.Terms.ValidFor,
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
    /// acceptance is sent without rechecking the leases. The old one must, because a crash may bring it back: (1) the disk holds a
    /// successor that only this voter accepted, (2) a higher ballot restores the primary, in memory, (3) the primary gets a grant,
    /// (4) the voter restarts and accepts the successor again at once, because its quarantine protects only the epochs in the recovered
    /// state and later ones. Promised ballots do not affect grants.
    /// </summary>
    private static bool WouldSurviveCrash(AcceptorInput.Claimed claimed, PartitionId partition, Epoch epoch) =>
        claimed.Durable is not { } durable
        || (
            (!durable.Forgetful || Mutant.VoteWithoutMemory)
            && LeaseGrants.Allows(durable.State, partition, claimed.From, epoch, claimed.Known)
        );

    /// <summary>The current leases, for a promise that waited for the disk while grants were renewed or expired.</summary>
    internal IReadOnlyList<HeldLease> LeasesAt(Instant now) => grants.Held(State.State, now);

    /// <summary>
    /// Resends the promise, because its proposer may be waiting for the lease that has just ended. A proposer that is no longer waiting
    /// ignores it.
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
            IsBootstrapped = _bootstrapped is not null,
        };

    private void Recall(AcceptorState recalled, ICollection<AcceptorEffect> effects)
    {
        // Promises made since the state was lost still bind.
        State = recalled with { Promised = recalled.Promised > State.Promised ? recalled.Promised : State.Promised };
        effects.Add(new AcceptorEffect.Persist(State));
    }
}
