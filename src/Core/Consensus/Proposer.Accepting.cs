namespace Failover.Core.Consensus;

/// <summary>The accept phase: applies the change to the state that was read, and asks a majority to accept the result.</summary>
internal sealed partial class Proposer
{
    private void Apply(FormationState? current, Instant now, ICollection<ProposerEffect> effects)
    {
        switch (_current!.Change.ApplyTo(current, _current.Author))
        {
            case ChangeResult.Next next when LeaseWait(next.State) is var wait && wait > TimeSpan.Zero:
                // Only a minority would accept a state that a lease forbids. Recheck soon: the lease may be shortened at any time.
                _recheck = true;
                _deadline = now + wait.AtMost(options.RecheckEvery + VoterDelay(now));
                break;
            case ChangeResult.Next next
                when current is not null && (MustConfirmFirst(current, next.State) || !IsRemembered(current)):
                _confirmsFirst = true;
                Accept(current, now, effects);
                break;
            case ChangeResult.Next next
                when current is not null && !CouldBeAccepted(next.State.VoterConfiguration, effects):
                _recheck = true;
                break;
            case ChangeResult.Next next:
                _tried.Add(_current.Id);
                Accept(TakeAlong(next.State, mayChange: true), now, effects);
                break;
            case ChangeResult.Unchanged unchanged:
                // The state that was read may not be committed yet; accepting it again commits it.
                Accept(TakeAlong(unchanged.State, mayChange: false), now, effects);
                break;
            case ChangeResult.Refused refused:
                // A refusal must be based on a committed state too.
                _refusal = refused.Reason;
                Accept(TakeAlong(current, mayChange: false), now, effects);
                break;
        }
    }

    /// <summary>
    /// Batches changes of other partitions into this round: a failed node may have led many, and one round each would delay the last. A
    /// change that a lease blocks is left out, because it would hold up the rest.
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
            var result = other.Change.ApplyTo(state, other.Author);
            if (result is ChangeResult.Next { State: var next })
            {
                // Only this partition's leases can add to the wait.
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

    /// <summary>Requeues the batched proposals of a round that did not commit.</summary>
    private void LeaveBehind()
    {
        foreach (var (other, _) in _along)
            _waiting.Enqueue(other);
        _along.Clear();
    }

    /// <summary>
    /// A voter change must build on a state that this proposer committed in an earlier ballot: two lists that each differ from a third by
    /// one node need not have intersecting majorities.
    /// </summary>
    private bool MustConfirmFirst(FormationState current, FormationState next) =>
        current.Version != _confirmed
        && !Mutant.NaiveVoters
        && (current.VotersSince, current.LeasesNeed, current.Previous.IsEmpty)
            != (next.VotersSince, next.LeasesNeed, next.Previous.IsEmpty);

    /// <summary>
    /// Whether majorities of the new lists have promised in this round. Sends a prepare to voters not yet asked. A state that the old
    /// voters accept but the new ones cannot could be neither completed nor undone: adding a nonexistent node while another voter is down
    /// would block the register forever.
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

    /// <summary>False if only empty voters could complete a majority. They accept the first state, but no later one.</summary>
    private bool IsRemembered(FormationState state) => VoterConfigurationOf(state).IsMajority(Remembers);

    /// <summary>Whether the voter has promised and has its votes, so that it can accept.</summary>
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

    /// <summary>Sets the deadline to when enough leases have expired for a majority to accept, instead of the round timeout.</summary>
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
