namespace Failover.Core.Consensus;

/// <summary>The prepare phase: collects promises, and chooses the base state that the change is applied to.</summary>
internal sealed partial class Proposer
{
    private void Prepare(Instant now, ICollection<ProposerEffect> effects)
    {
        _phase = Phase.Preparing;
        _confirmsFirst = false;
        LeaveBehind();
        _asked.Clear();
        _round++;
        _ballot = new Ballot(_round, options.Self, options.Incarnation);
        _latency.Asked(_ballot, now);
        AskForPromises(now, effects);
    }

    private void AskForPromises(Instant now, ICollection<ProposerEffect> effects)
    {
        _promises.Clear();
        _refusal = null;
        _recheck = false;
        AwaitReplies(now);
        _asked.UnionWith(_voterConfiguration.All);
        foreach (var voter in _asked.Order())
            effects.Add(new ProposerEffect.Ask(voter, new RegisterMessage.Prepare(_ballot)));
    }

    private void AwaitReplies(Instant now) => (_askedAt, _deadline) = (now, now + RoundTimeout(now));

    private VoterConfiguration VoterConfigurationOf(FormationState? state) =>
        state is null || Mutant.OutdatedVoterConfiguration ? _voterConfiguration : state.VoterConfiguration;

    private void OnPromise(
        NodeId from,
        RegisterMessage.Promise promise,
        Instant now,
        ICollection<ProposerEffect> effects
    )
    {
        // Ignore a promise from another formation: its ballots may be higher although its state is not newer. The voter counts again once
        // it accepts a state of this formation.
        if (promise.State is { } reported && _formation is { } mine && reported.Formation != mine)
            return;
        _promises[from] = promise;
        AskNewcomers(promise, effects);
        // Reevaluated on every promise: while a lease blocks the change, any further voter may complete a majority.
        if (!HasBase)
            return;
        if (!TryChooseBase(out var current))
        {
            if (_promises.Count < _asked.Count)
            {
                // The missing promises may allow another base. Wait for them, but only briefly.
                _deadline = Instant.Earliest(_deadline, now + options.RecheckEvery + LatencyMargin);
                return;
            }
        }

        Apply(current, now, effects);
    }

    /// <summary>If the promised state lists voters that were not asked, a majority of that list must be read too.</summary>
    private void AskNewcomers(RegisterMessage.Promise promise, ICollection<ProposerEffect> effects)
    {
        foreach (var voter in VoterConfigurationOf(promise.State).All)
        {
            if (_asked.Add(voter))
                effects.Add(new ProposerEffect.Ask(voter, new RegisterMessage.Prepare(_ballot)));
        }
    }

    private IEnumerable<KeyValuePair<NodeId, RegisterMessage.Promise>> NewestFirst =>
        _promises.OrderByDescending(p => p.Value.AcceptedAt);

    /// <summary>
    /// Whether some state is the newest among promises from a majority of its own voters. No other read is safe after a voter change: a
    /// majority of an outdated list may have missed later decisions.
    /// </summary>
    private bool HasBase => Bases().Any();

    private IEnumerable<FormationState?> Bases()
    {
        var found = false;
        foreach (var state in BasesOfMemory())
        {
            found = true;
            yield return state;
        }

        if (!found && BootstrapBase(out var bootstrap))
            yield return bootstrap;
    }

    /// <summary>
    /// During a bootstrap all voters are empty, and an empty majority shows that no formation exists. Once a voter has accepted the first
    /// state, the others may be empty through disk loss: only promises from all voters prove that no later state exists. Once any node
    /// knows of a committed state, empty voters prove nothing.
    /// </summary>
    /// <remarks>
    /// A bootstrap that finds its own first state goes on with the majority that it needed to begin. Otherwise a rival's ballot between
    /// two accepts would block a forced bootstrap until the missing voter returns.
    /// </remarks>
    private bool BootstrapBase(out FormationState? state)
    {
        state = NewestFirst.Select(p => p.Value.State).FirstOrDefault(s => s is not null);
        if (_promises.Values.Any(p => p.State is { Version: > 1 }))
            return false;
        if ((_formation is not null || _promises.Values.Any(p => p.IsBootstrapped)) && !Mutant.EmptyMajority)
            return false;
        return state is null || (_current?.Change is Change.Create own && own.Formation == state.Formation)
            ? _voterConfiguration.IsMajority(_promises.ContainsKey)
            : VoterConfigurationOf(state).All.All(_promises.ContainsKey);
    }

    private IEnumerable<FormationState?> BasesOfMemory()
    {
        var newestFirst = NewestFirst.Where(p => !p.Value.Forgetful).ToArray();
        var answered = newestFirst.Select(p => p.Key).ToHashSet();
        for (var skip = 0; skip < newestFirst.Length; skip++)
        {
            var state = newestFirst[skip].Value.State;
            // Some voter has accepted a state, so "no state" is not a safe base: this proposer's voter list may be outdated.
            if (state is null && skip > 0)
                yield break;
            var voterConfiguration = VoterConfigurationOf(state);
            var others = newestFirst.Skip(skip).Select(p => p.Key).ToHashSet();
            if (
                voterConfiguration.IsMajority(answered.Contains)
                && voterConfiguration.IsInEveryMajority(others.Contains)
            )
                yield return state;
        }
    }

    /// <summary>
    /// Chooses the newest state among a majority's promises. A state that one acceptor took cannot be chosen while it would depose a
    /// primary whose lease the others still enforce. If enough other voters have replied to prove it uncommitted, their newest state is
    /// an equally valid base, so a partly accepted false suspicion does no harm later.
    /// </summary>
    /// <returns>False if the base is blocked by a lease.</returns>
    private bool TryChooseBase(out FormationState? state)
    {
        foreach (var candidate in Bases())
        {
            state = candidate;
            if (state is null || LeaseWait(state) == TimeSpan.Zero)
                return true;
        }

        state = Bases().First();
        return false;
    }

    /// <summary>How long until a majority of the voters that promised may accept the state.</summary>
    private TimeSpan LeaseWait(FormationState state) =>
        LeaseWait(state.VoterConfiguration, voter => LeaseWait(state, _promises[voter].Leases));

    private TimeSpan LeaseWait(VoterConfiguration voterConfiguration, Func<NodeId, TimeSpan> waitOf) =>
        voterConfiguration.Lists.Max(list =>
            list.Where(Remembers).Select(waitOf).Order().Take(FormationState.MajorityOf(list.Length)).LastOrDefault()
        );

    private static TimeSpan LeaseWait(FormationState state, IEnumerable<HeldLease> leases)
    {
        var longest = TimeSpan.Zero;
        foreach (var lease in leases)
        {
            if (lease.Remaining > longest && lease.Forbids(state))
                longest = lease.Remaining;
        }

        return longest;
    }
}
