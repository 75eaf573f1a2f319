namespace Failover.Core.Consensus;

/// <summary>The second half of a round: the change applied to what was read, and a majority's acceptance of the result.</summary>
internal sealed partial class Proposer
{
    private void Apply(FormationState? current, Instant now, ICollection<ProposerEffect> effects)
    {
        switch (_current!.Change.ApplyTo(current, _current.Signature))
        {
            case ChangeResult.Next next when LeaseWait(next.State) is var wait && wait > TimeSpan.Zero:
                // Accepting what a lease forbids would leave it half-accepted. Evidence may shorten the lease any moment.
                _recheck = true;
                _deadline = now + wait.AtMost(options.RecheckEvery + VoterDelay(now));
                break;
            case ChangeResult.Next next
                when current is not null && (MustConfirmFirst(current, next.State) || !IsRemembered(current)):
                _confirmsFirst = true;
                Accept(current, now, effects);
                break;
            case ChangeResult.Next next when current is not null && !CouldBeAccepted(next.State.VoterConfiguration, effects):
                _recheck = true;
                break;
            case ChangeResult.Next next:
                _tried.Add(_current.Id);
                Accept(TakeAlong(next.State, mayChange: true), now, effects);
                break;
            case ChangeResult.Unchanged unchanged:
                // The state that was read may not be committed yet; accepting it again makes it so.
                Accept(TakeAlong(unchanged.State, mayChange: false), now, effects);
                break;
            case ChangeResult.Refused refused:
                // A refusal must not rest on a state that never gets committed, either.
                _refusal = refused.Reason;
                Accept(TakeAlong(current, mayChange: false), now, effects);
                break;
        }
    }

    /// <summary>
    /// A node that dies may have led many partitions, and a round for each would keep the last one waiting. So changes of other partitions'
    /// views go into the same state, unless a lease stands in the way of one: that would hold up the rest.
    /// </summary>
    /// <param name="mayChange">False if the state is only confirmed: then only proposals that leave it unchanged join the round.</param>
    private FormationState? TakeAlong(FormationState? state, bool mayChange)
    {
        if (state is null || _waiting.Count == 0 || _current!.Change.OnlyPartition is not { } first)
            return state;
        var leases = _promises.ToDictionary(p => p.Key, p => p.Value.Leases.ToLookup(lease => lease.Partition));
        var waits = _promises.ToDictionary(p => p.Key, p => LeaseWait(state, p.Value.Leases));

        // Only a partition's oldest proposal is considered, which keeps their order.
        HashSet<PartitionId> seen = [first];
        for (var left = _waiting.Count; left > 0; left--)
        {
            var other = _waiting.Dequeue();
            if (other.Change.OnlyPartition is not { } partition || !seen.Add(partition) || !TryTake(other, partition))
                _waiting.Enqueue(other);
        }

        return state;

        bool TryTake(ProposerInput.Propose other, PartitionId partition)
        {
            var result = other.Change.ApplyTo(state, other.Signature);
            if (result is ChangeResult.Next { State: var next })
            {
                // Only this partition's leases can forbid more than before.
                TimeSpan WaitOf(NodeId voter) => waits[voter].AtLeast(LeaseWait(next, leases[voter][partition]));
                if (!mayChange || LeaseWait(next.VoterConfiguration, WaitOf) > TimeSpan.Zero)
                    return false;
                foreach (var voter in leases.Keys)
                    waits[voter] = WaitOf(voter);
                state = next;
                _tried.Add(other.Id);
            }

            _along.Add((other, (result as ChangeResult.Refused)?.Reason));
            return true;
        }
    }

    /// <summary>The round has not ended well: each is proposed again, with another one or by itself.</summary>
    private void LeaveBehind()
    {
        foreach (var (other, _) in _along)
            _waiting.Enqueue(other);
        _along.Clear();
    }

    /// <summary>
    /// Other voters may only follow a state that is committed, by an earlier ballot of this proposer's own: two lists
    /// that each differ from a third by one node need not have majorities that meet.
    /// </summary>
    private bool MustConfirmFirst(FormationState current, FormationState next) =>
        current.Version != _confirmed
        && !Mutant.NaiveVoters
        && (current.VotersSince, current.LeasesNeed, current.Previous.IsEmpty)
            != (next.VotersSince, next.LeasesNeed, next.Previous.IsEmpty);

    /// <summary>
    /// Whether majorities of the new lists have answered this round; asks those who were not asked yet.
    /// A state that is accepted by the old voters, and cannot be by the new ones, could be neither completed nor undone:
    /// adding a node that does not exist, while another voter is down, would stop the register for good.
    /// </summary>
    private bool CouldBeAccepted(VoterConfiguration voterConfiguration, ICollection<ProposerEffect> effects)
    {
        foreach (var voter in voterConfiguration.All)
        {
            if (_asked.Add(voter))
                effects.Add(new ProposerEffect.Ask(voter, new RegisterMessage.Prepare(_ballot)));
        }

        _silent = voterConfiguration.IsMajority(Remembers) ? [] : [.. voterConfiguration.All.Where(v => !Remembers(v))];
        return _silent.IsEmpty;
    }

    /// <summary>A first state that most voters have no memory of yet can be accepted by them, and nothing later.</summary>
    private bool IsRemembered(FormationState state) => VoterConfigurationOf(state).IsMajority(Remembers);

    /// <summary>Whether the voter has promised, and may accept what it is asked to.</summary>
    private bool Remembers(NodeId voter) => _promises.TryGetValue(voter, out var promise) && !promise.Forgetful;

    private void Accept(FormationState? state, Instant now, ICollection<ProposerEffect> effects)
    {
        _phase = Phase.Accepting;
        _recheck = false;
        _proposed = state;
        _accepted.Clear();
        _leased.Clear();
        AwaitReplies(now);
        foreach (var voter in VoterConfigurationOf(state).All)
        {
            _asked.Add(voter);
            effects.Add(new ProposerEffect.Ask(voter, new RegisterMessage.Accept(_ballot, state)));
        }
    }

    /// <summary>Waits exactly until enough of the refusing voters may accept, rather than a whole round.</summary>
    private void RearmForLeases(Instant now)
    {
        var until = now;
        foreach (var list in VoterConfigurationOf(_proposed).Lists)
        {
            var missing = FormationState.MajorityOf(list.Length) - list.Count(_accepted.Contains);
            Instant[] leased = [.. list.Where(_leased.ContainsKey).Select(v => _leased[v]).Order()];
            if (leased.Length < missing)
                return;
            if (missing > 0 && leased[missing - 1] > until)
                until = leased[missing - 1];
        }

        _deadline = until;
    }

    private void ApplyToBlockedBase(Instant now, ICollection<ProposerEffect> effects)
    {
        TryChooseBase(out var current);
        Apply(current, now, effects);
    }

    private void AskLeasedAgain(Instant now, ICollection<ProposerEffect> effects)
    {
        AwaitReplies(now);
        foreach (var voter in VoterConfigurationOf(_proposed).All)
        {
            if (_accepted.Contains(voter) || (_leased.TryGetValue(voter, out var until) && until > now))
                continue;
            _leased.Remove(voter);
            effects.Add(new ProposerEffect.Ask(voter, new RegisterMessage.Accept(_ballot, _proposed)));
        }
    }
}
