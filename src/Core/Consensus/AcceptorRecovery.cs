namespace Failover.Core.Consensus;

/// <summary>
/// Recovers the votes of an acceptor that lost its state, from enough intact voters to intersect every majority that it may have been
/// part of.
/// </summary>
/// <remarks>
/// It requests promises, as a proposer does. A voter that has promised accepts no older ballot, so no majority that includes a lost vote
/// can still form: it would need one of those voters.
/// </remarks>
internal sealed class AcceptorRecovery(NodeId self, Incarnation incarnation)
{
    /// <summary>
    /// Rounds advance by one, and each takes milliseconds. So a ballot 2³² rounds above the highest known one exceeds any lost promise,
    /// even to a proposer that no other voter has seen. Proposers count on from there, and never reach the next multiple themselves.
    /// </summary>
    private const int RoundBits = 32;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<NodeId, RegisterMessage.Promise> _promises = [];
    private readonly HashSet<NodeId> _asked = [];

    /// <summary>The voters of every state seen so far. A former voter's state may not list those that know later ones.</summary>
    private readonly List<NodeId> _voters = [];
    private Ballot _highest;
    private Ballot _ballot;
    private FormationState? _newest;
    private Ballot _newestAt;

    /// <summary>A prepare was rejected, so the next attempt needs a higher ballot.</summary>
    private bool _overtaken;
    private bool _hadConflict;

    public Instant? NextDeadline { get; private set; }

    /// <summary>Starts recovery. A formation exists, so there may be votes to recover.</summary>
    public void Begin(FormationState known, Ballot promised, Instant now, ICollection<AcceptorEffect> effects)
    {
        Include(known);
        if (_newest is not null)
            return;
        (_newest, _highest, _overtaken) = (known, promised, true);
        AskAgain(now, effects);
    }

    public void AskAgain(Instant now, ICollection<AcceptorEffect> effects)
    {
        if (_newest is null)
            return;
        if (_overtaken)
        {
            _ballot = new Ballot(((_highest.Round >> RoundBits) + 2) << RoundBits, self, incarnation);
            _overtaken = false;
            _promises.Clear();
        }

        _asked.Clear();
        AskMissing(effects);
        NextDeadline = now + AskAgainAfter;
    }

    /// <returns>The recovered state; null until enough voters have promised.</returns>
    public AcceptorState? Heard(NodeId from, RegisterMessage message, Instant now, ICollection<AcceptorEffect> effects)
    {
        switch (message)
        {
            case RegisterMessage.Conflict conflict when conflict.Ballot == _ballot && _newest is not null:
                _highest = conflict.Promised > _highest ? conflict.Promised : _highest;
                // The first ballot is too low if any voter has recovered before. After later conflicts the retry is delayed, or two
                // voters could outbid each other forever.
                if (!_hadConflict)
                    NextDeadline = now;
                _overtaken = _hadConflict = true;
                return null;
            case RegisterMessage.Promise { Forgetful: false } promise
                when promise.Ballot == _ballot && _newest is not null:
                if (promise.State is { } state && state.Formation != _newest.Formation)
                    return null;
                return OnPromise(from, promise, effects);
            default:
                return null;
        }
    }

    private AcceptorState? OnPromise(NodeId from, RegisterMessage.Promise promise, ICollection<AcceptorEffect> effects)
    {
        _promises[from] = promise;
        if (promise.State is not null && promise.AcceptedAt > _newestAt)
            (_newest, _newestAt) = (promise.State, promise.AcceptedAt);
        Include(_newest!);
        AskMissing(effects);
        return _newestAt != Ballot.None && IsEnough ? new AcceptorState(_ballot, _newestAt, _newest) : null;
    }

    private void Include(FormationState state) => _voters.AddRange([.. state.VoterConfiguration.All.Except(_voters)]);

    private void AskMissing(ICollection<AcceptorEffect> effects)
    {
        foreach (var voter in _voters)
        {
            if (voter != self && !_promises.ContainsKey(voter) && _asked.Add(voter))
                effects.Add(new AcceptorEffect.Ask(voter, new RegisterMessage.Prepare(_ballot)));
        }
    }

    /// <summary>Every majority, with or without this acceptor, includes a voter that has promised.</summary>
    private bool IsEnough =>
        _newest!.VoterConfiguration.Lists.All(list =>
            list.Count(v => v != self && _promises.ContainsKey(v))
            > list.Length - FormationState.MajorityOf(list.Length)
        );
}
