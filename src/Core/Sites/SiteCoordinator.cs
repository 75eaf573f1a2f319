using System.Diagnostics;
using Failover.Core.Consensus;
using Failover.Core.Leases;
using Failover.Core.Membership;

namespace Failover.Core.Sites;

/// <summary>
/// Decides, on each data node, whether its site may acknowledge writes, and whether it takes over. The active site needs a lease from the
/// other site or from the witness. To begin a term, a site must win both the witness's record and its own register, each only after the
/// former active site's lease there has expired.
/// </summary>
/// <remarks>
/// Reads no clock and does no I/O. A site does not time the leases it grants. A site that wants to take over waits on its own clock until
/// renewals have stopped. So wall clocks, file timestamps and the number of renewing nodes do not matter.
/// </remarks>
internal sealed partial class SiteCoordinator(SiteOptions options, Instant startedAt)
{
    /// <summary>The reason for a term that the active site begins by itself.</summary>
    internal const string EpochsRaised = "an import or a loss of writes has raised the epochs";

    private readonly Instant _startedAt = startedAt;
    private readonly SiteLeaseTimer _registerLeases = new();
    private readonly SiteLeaseTimer _witnessLeases = new();
    private readonly CopyProgress _copy = new();
    private SiteReport? _own;
    private SiteReport? _other;
    private Instant? _otherAt;

    /// <summary>The site state after this formation's last grant, and when it was first seen.</summary>
    private (SiteState State, Instant Since)? _granted;
    private (WitnessRecord Record, Instant Since)? _witness;

    /// <summary>When this process last found a new record of the other site at the witness.</summary>
    private Instant? _otherRenewedAt;

    /// <summary>The term and request time of the newest grant from the other site.</summary>
    private (long Term, Instant AskedAt)? _byOther;

    /// <summary>Until when this node may rely on its newest witness record.</summary>
    private (long Term, Instant Until)? _byWitness;

    /// <summary>This process saw its site become active, so it cannot have missed a takeover from before its start.</summary>
    private bool _sawBeginning;
    private Instant? _orderedUntil;
    private bool _isForced;
    private string? _orderedBy;
    private Instant? _proposeAgainAt;
    private Instant _nextAsk = startedAt;

    // Valid during the current step.
    private Instant _now;
    private ICollection<SiteEffect> _effects = [];

    /// <summary>When <see cref="Step"/> must next be called.</summary>
    public Instant NextDeadline => _nextAsk;

    /// <summary>The other site's last report.</summary>
    public SiteReport? Other => _other;

    public Instant? OtherHeardAt => _otherAt;

    /// <summary>The wall time, which the owner sets before each step. Null if it has no clock.</summary>
    internal WallTime? Wall { get; set; }

    private SiteState? State => _own?.State;

    /// <summary>The other site belongs to another pair: one was bootstrapped again, and neither may copy the other.</summary>
    public bool IsForeignSite => State is { } own && _other?.State is { } other && own.Pair != other.Pair;

    /// <summary>Until when this site may acknowledge writes; null if it may not.</summary>
    public Instant? HeldUntil(Instant now)
    {
        if (State is not { IsActive: true } state)
            return null;
        if (!PairHasWitness)
            return _sawBeginning || _byOther?.Term == state.Term || now - _startedAt >= options.TakeoverAfter
                ? Instant.Never
                : null;
        var until = _byOther?.Term == state.Term ? _byOther?.AskedAt + options.ValidFor : null;
        return HasAgreedWitness && _byWitness is { } held && held.Term == state.Term && !(until >= held.Until)
            ? held.Until
            : until;
    }

    public void Step(SiteInput input, Instant now, ICollection<SiteEffect> effects)
    {
        (_now, _effects) = (now, effects);
        switch (input)
        {
            case SiteInput.DeadlineReached:
                break;
            case SiteInput.Observed observed:
                OnObserved(observed.Own);
                break;
            case SiteInput.OtherAnswered answered:
                OnOther(answered);
                break;
            case SiteInput.WitnessAnswered answered:
                OnWitness(answered);
                break;
            case SiteInput.TakeoverOrdered order:
                _orderedUntil = now + (Silence * 2);
                (_isForced, _orderedBy) = (order.IsForced, order.By);
                break;
            default:
                throw new UnreachableException($"Unhandled input: {input}");
        }

        if (_own is not null)
            _copy.Compare(_own);
        if (now >= _nextAsk)
            Ask();
        if (!(now < _proposeAgainAt))
            Decide();
    }

    /// <returns>Why an operator's takeover would be unsafe or pointless; null if it may proceed.</returns>
    public string? WhyNotTakeOver(Instant now) => WhyNotTakeOver(now, isForced: false);

    internal string? WhyNotTakeOver(Instant now, bool isForced)
    {
        if (HeldUntil(now) > now)
            return $"site {Name} is already active";
        if (Mismatch is { } mismatch && State is not { IsActive: true })
            return mismatch;
        if (OwnWitness is not null && !HasAgreedWitness && !isForced)
            return $"{WitnessDifference}, so it cannot tell whether the other site is still serving: correct failover.site.witness, or make sure that the other site is down and use --force";
        return _other?.State is { IsActive: true } && now - _otherAt < options.PollInterval * 3
            ? $"site {_other.Name} is active and reachable: use a handover instead"
            : null;
    }

    private void OnObserved(SiteReport own)
    {
        var isFirstState = _own is null;
        var before = State;
        _own = own;
        if (own.State is not { } state)
            return;
        if (state != before)
            _proposeAgainAt = null;
        if (state.IsActive && !isFirstState && before is not { IsActive: true })
            _sawBeginning = true;
        // The operator's order was based on the previous witness.
        if (before?.Witness is not null && state.Witness != before.Witness)
            _orderedUntil = null;
        _registerLeases.Observe(state.Leases, _now);
        var granted = state with { Leases = SiteLeases.None };
        if (_granted?.State != granted)
            _granted = (granted, _now);
    }

    private void OnOther(SiteInput.OtherAnswered answered)
    {
        (_other, _otherAt) = (answered.Other, _now);
        _copy.OnOther(answered.Other, answered.AskedAt, Silence);
        if (answered.Granted is { } term && !(_byOther?.AskedAt >= answered.AskedAt))
            _byOther = (term, answered.AskedAt);
    }

    private void OnWitness(SiteInput.WitnessAnswered answered)
    {
        var newest = answered.Newest;
        if (newest.Witness != _witness?.Record.Witness)
            (_witness, _byWitness) = (null, null);
        if (_witness is not { } seen || newest.Number > seen.Record.Number)
        {
            _witness = (newest, _now);
            _witnessLeases.Observe(newest.Leases, _now);
            if (newest.Holder != Name)
                _otherRenewedAt = _now;
        }

        if (answered.IsWritten)
        {
            _proposeAgainAt = null;
            // A node that raced for the same number may have stored its own leases first.
            var stated = newest.Leases.All is [.., var lease] ? lease.Duration : options.TakeoverAfter;
            var until = answered.AskedAt + options.ValidFor.AtMost(stated / LeaseOptions.Margin);
            if (_byWitness?.Term != newest.Term || _byWitness?.Until < until)
                _byWitness = (newest.Term, until);
        }
        // Another node of this site won the race, and its grant may predate this node's request. Replies can be late, so renew from the
        // newest known record.
        else if (IsMine(_witness.Value.Record))
            Renew();
    }

    private bool IsMine(WitnessRecord record) =>
        HasAgreedWitness && record.Holder == Name && State is { IsActive: true } state && state.Term == record.Term;

    private void Ask()
    {
        _nextAsk = _now + options.PollInterval;
        _effects.Add(new SiteEffect.AskOther(_now, State is { IsActive: true } state ? state.Term : null));
        if (!options.HasWitness)
            return;
        if (_witness is { } seen && IsMine(seen.Record))
            Renew();
        else
            _effects.Add(new SiteEffect.ReadWitness(_now));
    }

    /// <summary>Only the site with the newest record may move on to the term that a restore needs.</summary>
    private void Renew() => Write(_own!.NeedsTerm ? After(State!.Term) : State!.Term);

    private void Write(long term)
    {
        var number = (_witness?.Record.Number ?? 0) + 1;
        var record = new WitnessRecord(number, term, Name)
        {
            Witness = OwnWitness,
            Leases = _witnessLeases.Unexpired(_now).With(new SiteLease(number, options.TakeoverAfter)),
        };
        _effects.Add(new SiteEffect.WriteWitness(_now, record));
    }

    private void Propose(Change change)
    {
        _proposeAgainAt = _now + options.PollInterval;
        _effects.Add(
            new SiteEffect.Propose(IsOrdered && change is Change.TakeSite ? change with { By = _orderedBy } : change)
        );
    }

    private void Decide()
    {
        if (_own is null || IsForeignSite)
            return;
        if (State is not { } state)
            Join();
        else if (_other?.State is { } theirs && theirs.Term > state.Term)
            Propose(new Change.GrantSite(_other.Name, theirs.Term, state.Pair) { Witness = theirs.Witness });
        else if (NextWitness(state) is { } next)
            Propose(new Change.AgreeOnWitness(state.Term, state.Witness, next));
        else if (state.Leases.All is [var oldest, _, ..] && _registerLeases.HasExpired(oldest, _now))
            Propose(new Change.ReleaseLease(oldest));
        else if (state.IsActive || Mismatch is null)
            TryBeginTerm(state);
    }

    private void TryBeginTerm(SiteState state)
    {
        if (!HasAgreedWitness)
        {
            if (IsOrdered && _isForced && OwnWitness is { } own)
                Propose(
                    new Change.TakeSite(After(state.Term), null, "an operator forced the takeover")
                    {
                        Witness = new AgreedWitness(own, state.Witness!.Generation + 1),
                    }
                );
        }
        else if (options.HasWitness)
            Take(state);
        else if (IsRestoring || (!state.IsActive && (MaySucceed || IsOrdered)))
            Propose(new Change.TakeSite(After(state.Term), IsRestoring || MaySucceed ? state.Grants : null, Why));
    }

    private bool IsRestoring => _own!.NeedsTerm && HeldUntil(_now) > _now;

    private bool IsOrdered => _now < _orderedUntil;

    private long After(long term) =>
        SiteState.TermAfter(
            AboveLostWrites(Math.Max(term, _own!.TermFloor)),
            odd: State is { } state && !Mutant.TrustFirst ? state.HasOddTerms : options.IsFirst
        );

    /// <summary>After an unplanned takeover, the other site may have issued versions that this one has never seen.</summary>
    private long AboveLostWrites(long term)
    {
        var mayLoseWrites = State is { IsActive: false } ? !MaySucceed : IsOrdered;
        return mayLoseWrites && Wall is { } now && !Mutant.ReissueVersions
            ? SiteState.TermOf(RestoredEpochs.Above(SiteState.FirstEpochOf(term + 1), now))
            : term;
    }

    /// <summary>The other site has handed over and this one has caught up, so no lease needs to expire.</summary>
    private bool MaySucceed => _other is { } other && _own!.MaySucceed(other);

    private string Why =>
        MaySucceed ? $"site {_other!.Name} has handed over"
        : _own!.NeedsTerm && State!.IsActive ? EpochsRaised
        : IsOrdered ? "an operator requested the takeover"
        : $"site {_own!.State!.Active} is unreachable from both this site and the witness";

    private void Join()
    {
        // A site that lost its data follows, even if it was active: the other site has the surviving copy.
        if (_other?.State is { } theirs)
        {
            if (Mismatch is null)
                Propose(
                    new Change.JoinSites(Name, theirs.Term, _other.Name, theirs.Pair)
                    {
                        Witness = theirs.Witness,
                        OddTerms = !theirs.HasOddTerms,
                    }
                );
        }
        else if (IsOrdered || (options.IsFirst && IsNew && _other is not { IsFirst: true }))
        {
            // The other formation's restored data must not be mistaken for a copy of this term.
            var used = _other?.Partitions.Max(p => p.Last?.Epoch) ?? default;
            var term = After(Math.Max(_witness?.Record.Term ?? 0, SiteState.TermOf(used)));
            Propose(
                new Change.JoinSites(Name, term, Name, Pair: null)
                {
                    Witness = OwnWitness is { } own ? new AgreedWitness(own, 1) : null,
                    OddTerms = long.IsOddInteger(term),
                }
            );
        }
    }

    /// <summary>Neither the other site nor the witness shows an existing pair.</summary>
    private bool IsNew =>
        (_other is not null || _now - _startedAt >= options.TakeoverAfter)
        && (!options.HasWitness || _witness?.Record.Number == 0);

    /// <summary>Claims the witness, then this site's register. After that, neither grants a lease to an older term.</summary>
    private void Take(SiteState state)
    {
        if (_witness is not ({ } record, var recordedAt))
            return;
        if (IsMine(record))
        {
            if (IsRestoring)
                Claim(After(state.Term));
            return;
        }

        var isTaken = record.Holder == Name && record.Term > state.Term;
        // A site that handed over may have taken the role back since.
        var succeeds = MaySucceed && (isTaken || record.Term <= state.Term);
        var isSilent =
            (
                _now - recordedAt >= options.TakeoverAfter
                && (_witnessLeases.AllExpired(_now) || Mutant.IgnoreWitnessHolds)
            ) || Mutant.IgnoreSiteGrant;
        if (!isTaken && !isSilent && !succeeds && record.Number > 0)
            return;
        if (state.IsActive ? !MayGoOn(state, record, recordedAt) : !succeeds && !MayTakeOver())
            return;
        if (isTaken && _byWitness is { } grant && grant.Term == record.Term && _now < grant.Until)
        {
            Propose(new Change.TakeSite(record.Term, state.Grants, Why));
            return;
        }

        Claim(
            isTaken ? record.Term
            : state.IsActive && record.Term < state.Term ? state.Term
            : After(Math.Max(record.Term, state.Term))
        );
    }

    private void Claim(long term)
    {
        _proposeAgainAt = _now + options.PollInterval;
        Write(term);
    }

    /// <summary>
    /// Whether the active site may reclaim the witness. The other site may have begun a term, unless it has granted a lease since.
    /// </summary>
    private bool MayGoOn(SiteState state, WitnessRecord record, Instant recordedAt) =>
        record.Term <= state.Term
        || record.Holder == Name
        || IsOrdered
        || (_byOther is { } grant && grant.Term == state.Term && grant.AskedAt > recordedAt);

    private bool MayTakeOver() =>
        _now - _granted!.Value.Since >= options.TakeoverAfter
        && (_registerLeases.AllExpired(_now) || Mutant.IgnoreRegisterHolds)
        && (IsOrdered || (options.IsAutomatic && WasFollowing && IsWitnessShared));

    /// <summary>
    /// Whether this site's copy was complete shortly before the other site's last renewal, here or at the witness. Otherwise it may
    /// lack any number of acknowledged writes, and only an operator may accept that.
    /// </summary>
    private bool WasFollowing =>
        _own!.IsCurrent
        && (
            Mutant.TakeOverBehind
            || (_copy.CompleteAsOf + Silence is { } recent && _granted?.Since <= recent && !(_otherRenewedAt > recent))
        );

    /// <summary>An automatic takeover is due, but this site was not following.</summary>
    private bool AwaitsOperator =>
        options.IsAutomatic
        && State is { IsActive: false }
        && _now - _granted?.Since >= Silence
        && _now - _witness?.Since >= Silence
        && !IsOrdered
        && !WasFollowing;
}
