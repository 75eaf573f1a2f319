using System.Diagnostics;

namespace Failover.Core.Consensus;

/// <summary>
/// Changes the view register, one CASPaxos round at a time: reads the newest state from a majority, applies the change, and asks a
/// majority to accept the result.
/// </summary>
/// <remarks>A pure state machine: a single owner drives it and executes its effects in order.</remarks>
internal sealed partial class Proposer(ProposerOptions options)
{
    private readonly Queue<ProposerInput.Propose> _waiting = new();
    private readonly Dictionary<NodeId, RegisterMessage.Promise> _promises = [];
    private readonly HashSet<NodeId> _accepted = [];
    private readonly Dictionary<NodeId, Instant> _leased = [];
    private readonly HashSet<NodeId> _asked = [];
    private readonly PromiseLatency _latency = new();
    private VoterConfiguration _voterConfiguration = options.VoterConfiguration;
    private FormationId? _formation = options.Formation;

    /// <summary>The newest version that this proposer has committed itself.</summary>
    private long _confirmed;

    /// <summary>This round commits the unchanged base; the change follows in the next round.</summary>
    private bool _confirmsFirst;
    private long _version;
    private long _round;
    private Phase _phase = Phase.Idle;
    private ProposerInput.Propose? _current;
    private Instant _givesUpAt;

    /// <summary>When the voters were last asked to promise or to accept.</summary>
    private Instant _askedAt;
    private Instant? _deadline;
    private Ballot _ballot;
    private FormationState? _proposed;
    private string? _refusal;

    /// <summary>The change is blocked for now, so the promises are requested again at the deadline.</summary>
    private bool _recheck;

    /// <summary>A conflict during this proposal has revealed the current round number.</summary>
    private bool _knowsRound;
    private int _lostRounds;

    /// <summary>Unresponsive voters that the proposed state would need.</summary>
    private ImmutableArray<NodeId> _silent = [];

    /// <summary>Proposals that were sent in an accept, in this round or an earlier one, and so may still commit.</summary>
    private readonly HashSet<ProposalId> _tried = [];

    /// <summary>Further proposals batched into the current round.</summary>
    private readonly List<(ProposerInput.Propose Proposal, string? Refusal)> _along = [];

    private enum Phase
    {
        Idle,
        Preparing,
        Accepting,
        BackingOff,
    }

    /// <summary>When <see cref="Step"/> must next be called; null while nothing is proposed.</summary>
    public Instant? NextDeadline => _deadline;

    /// <inheritdoc cref="Voting.SharedNodeStatus.LatencyMargin"/>
    internal TimeSpan LatencyMargin { get; set; }

    /// <summary>How long a majority of the voters takes to persist a vote, as they report it. Zero with fast disks.</summary>
    internal TimeSpan WriteMargin { get; set; }

    /// <summary>Names the voters' slow disks if every majority includes one; otherwise null.</summary>
    internal string? SlowDisks { get; set; }

    private TimeSpan RoundTimeout(Instant now) => RoundTimeout(PhaseDelay(now));

    /// <summary>Twice the delay, because a request may have to wait for a voter's previous write.</summary>
    private TimeSpan RoundTimeout(TimeSpan delay) => options.RoundTimeout + ((LatencyMargin + delay) * 2);

    private TimeSpan PhaseDelay(Instant now) => VoterDelay(now).AtLeast(WriteMargin);

    /// <summary>
    /// How much longer than usual the voters take to reply, apart from the network. Asking again any sooner would add to their
    /// backlog, and no round would ever complete.
    /// </summary>
    private TimeSpan VoterDelay(Instant now) =>
        (_latency.At(now) - LatencyMargin - options.RecheckEvery).AtLeast(TimeSpan.Zero);

    public void Step(ProposerInput input, Instant now, ICollection<ProposerEffect> effects)
    {
        switch (input)
        {
            case ProposerInput.Propose propose:
                _waiting.Enqueue(propose);
                break;
            case ProposerInput.Withdraw withdraw:
                OnWithdraw(withdraw.Id, now, effects);
                break;
            case ProposerInput.Answered answered:
                OnAnswered(answered.From, answered.Message, now, effects);
                break;
            case ProposerInput.Learned learned:
                if (_phase == Phase.BackingOff && learned.State.Version > _version)
                    OnRivalFinished(now);
                OnLearned(learned.State);
                break;
            case ProposerInput.DeadlineReached:
                OnDeadline(now, effects);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (_phase == Phase.Idle && _waiting.TryDequeue(out var next))
            Begin(next, now, effects);
        Invariant.Holds((_phase == Phase.Idle) == (_deadline is null));
    }

    private void OnWithdraw(ProposalId id, Instant now, ICollection<ProposerEffect> effects)
    {
        // Once an accept was sent, another proposer may commit the change.
        var mayHappen = _tried.Contains(id) || (_current?.Id == id && _phase == Phase.Accepting);
        ProposalOutcome outcome = mayHappen
            ? new ProposalOutcome.Unknown("withdrawn")
            : new ProposalOutcome.Refused("withdrawn");
        if (_current?.Id == id)
        {
            if (_phase == Phase.Accepting || !_waiting.TryDequeue(out var next))
            {
                End(outcome, effects);
                return;
            }

            // A ballot is bound to a value only in the accept phase, so the next proposal continues this round. A false suspicion
            // withdraws one promotion per partition, and a new ballot for each would cost every voter that many syncs.
            _tried.Remove(id);
            effects.Add(new ProposerEffect.Finished(id, outcome));
            MakeCurrent(next, now);
            return;
        }

        var kept = _waiting.Where(p => p.Id != id).ToArray();
        if (kept.Length == _waiting.Count && _along.RemoveAll(p => p.Proposal.Id == id) == 0)
            return;
        _waiting.Clear();
        foreach (var propose in kept)
            _waiting.Enqueue(propose);
        _tried.Remove(id);
        effects.Add(new ProposerEffect.Finished(id, outcome));
    }

    private void OnLearned(FormationState state)
    {
        if (state.Version <= _version)
            return;
        _version = state.Version;
        _formation ??= state.Formation;
        _voterConfiguration = state.VoterConfiguration;
    }

    private void Begin(ProposerInput.Propose propose, Instant now, ICollection<ProposerEffect> effects)
    {
        MakeCurrent(propose, now);
        _lostRounds = 0;
        _knowsRound = false;
        Prepare(now, effects);
    }

    private void MakeCurrent(ProposerInput.Propose propose, Instant now)
    {
        _current = propose;
        _silent = [];

        // Distant rivals need several back-offs to stop colliding, and each new proposal starts without one.
        _givesUpAt = now + propose.Timeout + (LatencyMargin * 30);
    }

    private void OnAnswered(NodeId from, RegisterMessage message, Instant now, ICollection<ProposerEffect> effects)
    {
        if (message is RegisterMessage.Promise { Ballot: var promised })
            _latency.Promised(from, promised, _voterConfiguration, now);
        if (!_asked.Contains(from))
            return;
        switch (message)
        {
            case RegisterMessage.Promise promise when _phase == Phase.Preparing && promise.Ballot == _ballot:
                OnPromise(from, promise, now, effects);
                break;
            case RegisterMessage.Accepted accepted when _phase == Phase.Accepting && accepted.Ballot == _ballot:
                _leased.Remove(from);
                if (_accepted.Add(from) && VoterConfigurationOf(_proposed).IsMajority(_accepted.Contains))
                    Finish(now, effects);
                break;
            case RegisterMessage.Leased leased when _phase == Phase.Accepting && leased.Ballot == _ballot:
                _leased[from] = now + leased.RetryAfter;
                RearmForLeases(now);
                break;
            case RegisterMessage.Conflict conflict when _phase != Phase.Idle && conflict.Ballot == _ballot:
                OnConflict(conflict, now, effects);
                break;
        }
    }

    /// <summary>
    /// A node that has not proposed for a while starts with too low a round. So the first conflict does not imply contention, and is
    /// retried at once above the reported round. Later conflicts back off.
    /// </summary>
    private void OnConflict(RegisterMessage.Conflict conflict, Instant now, ICollection<ProposerEffect> effects)
    {
        _round = Math.Max(_round, conflict.Promised.Round);
        if (_phase == Phase.Preparing && !_knowsRound)
        {
            _knowsRound = true;
            Prepare(now, effects);
        }
        else if (_phase != Phase.BackingOff)
        {
            BackOff(now);
        }
    }

    /// <summary>The back-off depends on the position in the voter list, which separates dueling proposers.</summary>
    private void BackOff(Instant now)
    {
        _phase = Phase.BackingOff;
        _recheck = false;
        _lostRounds++;
        _deadline = now + Stagger + (PhaseDelay(now) * (1 + Place));
    }

    /// <summary>Drops the part of the back-off that leaves the rival time for its syncs. With slow disks, the register would idle for seconds.</summary>
    private void OnRivalFinished(Instant now) => _deadline = Instant.Earliest(_deadline, now + Stagger);

    private int Place => 1 + Math.Max(0, _voterConfiguration.Voters.IndexOf(options.Self));

    private TimeSpan Stagger =>
        (options.BackOff * (Place * Math.Min(_lostRounds, 8)))
        + (LatencyMargin * (1 + (Place * Math.Min(_lostRounds, 4))));

    private void OnDeadline(Instant now, ICollection<ProposerEffect> effects)
    {
        if (_deadline is not { } deadline || now < deadline)
            return;
        if (now >= _givesUpAt + (WriteMargin * 8))
        {
            // Refusing is safe only if no accept was sent: then the change can never commit.
            End(
                !_tried.Contains(_current!.Id) && !_silent.IsEmpty
                    ? new ProposalOutcome.Refused(
                        $"there would be no majority of the voters: [{string.Join(", ", _silent)}] are unreachable"
                    )
                    : new ProposalOutcome.Unknown(WhyNoMajority()),
                effects
            );
            return;
        }

        if (_phase == Phase.Accepting && _leased.Count > 0)
            AskLeasedAgain(now, effects);
        else if (_recheck)
            AskForPromises(now, effects);
        else if (_phase == Phase.Preparing && HasBase)
            ApplyToBlockedBase(now, effects);
        // The disks may have become slow since the deadline was set.
        else if (_phase != Phase.BackingOff && WriteMargin > TimeSpan.Zero && now < PhaseEndsAt)
            _deadline = PhaseEndsAt;
        else
            Prepare(now, effects);
    }

    private Instant PhaseEndsAt => _askedAt + RoundTimeout(WriteMargin);

    private string WhyNoMajority() =>
        _leased.Count > 0 || (_phase == Phase.Preparing && HasBase) ? "the primary still holds its lease"
        : SlowDisks is { } slow ? $"the voters did not store the decision in time: {slow}"
        : $"no majority of the voters [{string.Join(", ", _voterConfiguration.All)}] is reachable";

    private void Finish(Instant now, ICollection<ProposerEffect> effects)
    {
        if (_proposed is not null)
        {
            OnLearned(_proposed);
            _confirmed = _proposed.Version;
        }

        effects.Add(new ProposerEffect.Committed(_proposed));
        if (_confirmsFirst)
        {
            Prepare(now, effects);
            return;
        }

        var done = new ProposalOutcome.Done(_proposed);
        foreach (var (other, refusal) in _along)
        {
            _tried.Remove(other.Id);
            effects.Add(
                new ProposerEffect.Finished(other.Id, refusal is null ? done : new ProposalOutcome.Refused(refusal))
            );
        }

        _along.Clear();
        End(_refusal is null ? done : new ProposalOutcome.Refused(_refusal), effects);
    }

    private void End(ProposalOutcome outcome, ICollection<ProposerEffect> effects)
    {
        var finished = _current!.Id;
        _tried.Remove(finished);
        LeaveBehind();
        _current = null;
        _proposed = null;
        _recheck = false;
        _confirmsFirst = false;
        _phase = Phase.Idle;
        _deadline = null;
        effects.Add(new ProposerEffect.Finished(finished, outcome));
    }
}
