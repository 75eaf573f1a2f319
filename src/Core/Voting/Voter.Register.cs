using Failover.Core.Consensus;
using Failover.Core.Membership;

namespace Failover.Core.Voting;

/// <summary>The register of the formation's state: votes, proposals, and what this node knows to be committed.</summary>
internal sealed partial class Voter
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>The ID of the voter's own read of the state.</summary>
    private static readonly ProposalId Reading = new(-1);

    /// <summary>This node's pending proposals, and when each began.</summary>
    private readonly Dictionary<ProposalId, (VoterInput.Propose Proposal, Instant Since)> _proposals = [];
    private long _lastProposal;

    /// <summary>Messages between this node's proposer and acceptor.</summary>
    private readonly Queue<RegisterMessage> _toItself = new();

    /// <summary>The acceptor's effects that wait for its write in flight.</summary>
    private readonly Queue<AcceptorEffect> _owed = new();
    private readonly AcceptorWrites _writes;
    private bool _votesLost;
    private bool _reading;

    /// <summary>
    /// The committed state is unknown: this process has just started, or a proposal with an unknown outcome may have reached a majority.
    /// That majority would refuse the former primary its lease, so the state must be read.
    /// </summary>
    private bool _mustRead = true;
    private FormationId? _refused;

    /// <summary>When a peer was asked for a newer state that has not arrived yet.</summary>
    private Instant? _askedForStateAt;

    /// <summary>Why the last read of the state failed.</summary>
    private string? _unread;

    /// <summary>
    /// This voter accepted a state whose proposer failed before announcing the outcome. It may be committed, and may name the only
    /// replica that can take over. The delay keeps this read out of the way of an ordinary failover.
    /// </summary>
    private bool HasAbandonedState =>
        _acceptor.State.State?.Version > (_context.State?.Version ?? 0)
        && HasFailed(_acceptor.State.AcceptedAt.Proposer);

    /// <summary>A peer that was removed from the formation is forgotten soon after it exits.</summary>
    private bool HasFailed(NodeId proposer) =>
        _peers.ByNode.TryGetValue(proposer, out var peer)
            ? peer.Published is { Assessment.IsDown: true }
                && !(_context.Now - peer.Health.LastHeartbeat < ReadTimeout / 2)
            : proposer != _context.Options.Self;

    private void Send(NodeId to, RegisterMessage message)
    {
        if (to == _context.Options.Self)
            _toItself.Enqueue(message);
        else
            _context.Effects.Add(new VoterEffect.Send(to, message));
    }

    /// <summary>Rate-limited: each reply is a whole state, and would put a busy node further behind.</summary>
    private void AskForState(NodeId peer)
    {
        if (_context.Now - _askedForStateAt < AskAgainAfter + (_context.NodeStatus.LatencyMargin * 2))
            return;
        _askedForStateAt = _context.Now;
        Send(peer, RegisterMessage.StateRequest.Instance);
    }

    private void OnReceived(NodeId from, RegisterMessage message)
    {
        switch (message)
        {
            case RegisterMessage.Prepare or RegisterMessage.Accept:
                StepAcceptor(new AcceptorInput.Asked(from, message));
                break;
            case RegisterMessage.Committed committed:
                Learn(committed.State);
                break;
            case RegisterMessage.StateRequest:
                if (_context.State is not null)
                    Send(from, new RegisterMessage.Committed(_context.State));
                break;
            default:
                // A recovering acceptor sends prepares too. It and the proposer each ignore the other's ballots.
                if (message is RegisterMessage.Promise { Forgetful: false, State: { } state })
                    StepAcceptor(new AcceptorInput.Remembered(state));
                StepAcceptor(new AcceptorInput.RecoveryResponse(from, message));
                StepProposer(new ProposerInput.Answered(from, message));
                break;
        }
    }

    private void StepAcceptor(AcceptorInput input)
    {
        if (_votesLost)
            return;
        // Leases are kept in memory, so these inputs never start a write, and need not wait for one.
        if (_writes.IsInFlight && input is not (AcceptorInput.Claimed or AcceptorInput.ProcessGone))
        {
            _writes.Hold(input);
            return;
        }

        var wasForgetful = _acceptor.State.Forgetful;
        List<AcceptorEffect> effects = [];
        _acceptor.Step(input, _context.Now, effects);
        foreach (var effect in effects)
        {
            if (effect is AcceptorEffect.AnswerClaims answer)
                AnswerClaims(answer);
            else
                _owed.Enqueue(effect);
        }

        if (wasForgetful && !_acceptor.State.Forgetful && input is AcceptorInput.RecoveryResponse)
            _context.Effects.Add(
                new VoterEffect.LogMessage(
                    "membership",
                    $"{_context.Options.Self} is voting again: it recovered its possible promises and accepted values from the other voters"
                )
            );
        PerformUntilSaving();
    }

    /// <summary>A promise must be durable before it is sent.</summary>
    private void PerformUntilSaving(bool haveWaited = false)
    {
        while (!_writes.IsInFlight && _owed.TryDequeue(out var effect))
        {
            switch (effect)
            {
                case AcceptorEffect.Persist persist:
                    if (!Mutant.TellBeforeSaved)
                        _writes.Begin(persist.State, _context.Now);
                    _context.Effects.Add(new VoterEffect.SaveVotes(persist.State));
                    break;
                case AcceptorEffect.Response { Message: RegisterMessage.Promise promise } answer when haveWaited:
                    Send(answer.To, promise with { Leases = _acceptor.LeasesAt(_context.Now) });
                    break;
                case AcceptorEffect.Response answer:
                    Send(answer.To, answer.Message);
                    break;
                case AcceptorEffect.Ask ask:
                    Send(ask.Voter, ask.Message);
                    break;
            }
        }
    }

    private void OnVotesSaved()
    {
        _writes.Complete(_context.Now);
        PerformUntilSaving(haveWaited: true);
        while (_writes.TakeHeld() is { } input)
            StepAcceptor(input);
    }

    /// <summary>A voter that cannot persist its votes must not vote. The formation continues with the others.</summary>
    private void OnVotesLost(string reason)
    {
        _votesLost = true;
        _owed.Clear();
        _writes.Fail();
        _context.Effects.Add(
            new VoterEffect.LogMessage("membership", $"{_context.Options.Self} has stopped voting: {reason}")
        );
    }

    private void ReadFromMajority()
    {
        _reading = true;
        Propose(Reading, new Change.Confirm(), default, ReadTimeout);
    }

    private void OnPropose(VoterInput.Propose propose)
    {
        var id = new ProposalId(++_lastProposal);
        _proposals.Add(id, (propose, _context.Now));
        Propose(id, propose.Change, propose.At, propose.Timeout);
    }

    private void OnWithdraw(VoterInput.Withdraw withdraw)
    {
        foreach (var (id, (proposal, _)) in _proposals.ToArray())
        {
            if (proposal.ReplyTo.Equals(withdraw.ReplyTo) && proposal.Change.Equals(withdraw.Change))
                StepProposer(new ProposerInput.Withdraw(id));
        }
    }

    private void Propose(ProposalId id, Change change, WallTime at, TimeSpan timeout) =>
        StepProposer(
            new ProposerInput.Propose(
                id,
                change,
                new ChangeAuthor(at, _context.Options.Self)
                {
                    Earliest = _context.NodeStatus.Wall?.EarliestAt(_context.Now),
                },
                timeout
            )
        );

    private void StepProposer(ProposerInput input)
    {
        List<ProposerEffect> effects = [];
        TellProposerOfDisks();
        _proposer.Step(input, _context.Now, effects);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ProposerEffect.Ask ask:
                    Send(ask.Voter, ask.Message);
                    break;
                case ProposerEffect.Committed committed:
                    OnCommitted(committed.State);
                    break;
                case ProposerEffect.Finished { Id: var id } finished when id == Reading:
                    _reading = false;
                    NoteUnread(finished.Outcome is ProposalOutcome.Done ? null : Why(finished));
                    break;
                case ProposerEffect.Finished { Id: var id } finished when id == Recording:
                    _limits?.Ended(finished.Outcome is ProposalOutcome.Done);
                    break;
                case ProposerEffect.Finished finished:
                    _mustRead |= finished.Outcome is ProposalOutcome.Unknown;
                    _proposals.Remove(finished.Id, out var ended);
                    var (proposal, since) = ended;
                    _replicas.TellOfViewIfNewer(proposal.ReplyTo, finished.Outcome);
                    _context.Effects.Add(
                        new VoterEffect.ProposalEnded(
                            proposal.ReplyTo,
                            proposal.Change,
                            finished.Outcome,
                            _context.Now - since
                        )
                    );
                    break;
            }
        }
    }

    /// <summary>The read is retried indefinitely, so a repeated reason is logged only once.</summary>
    private void NoteUnread(string? why)
    {
        if (why is not null && why != _unread)
            _context.Effects.Add(
                new VoterEffect.LogMessage("membership", $"the formation's state cannot be read yet: {why}")
            );
        _unread = why;
    }

    private static string Why(ProposerEffect.Finished finished) =>
        finished.Outcome switch
        {
            ProposalOutcome.Refused refused => refused.Reason,
            ProposalOutcome.Unknown unknown => unknown.Reason,
            _ => "",
        };

    private void OnCommitted(FormationState? state)
    {
        if (state is not null && IsNew(state))
        {
            // Notify the peers first: a client that learns of it here sends requests to the new primary at once.
            foreach (var node in _peers.ByNode.Keys)
                Send(node, new RegisterMessage.Committed(state));
            Learn(state);
        }

        _mustRead = false;
        if (_context.IsRead)
            return;
        // Any committed round reached a majority, so it serves as the initial read.
        _context.IsRead = true;
        _replicas.TellAll(_replicas.WhatWasRead);
        _context.Effects.Add(new VoterEffect.FormationRead(_context.State));
        _replicas.FollowPlacement();
    }

    private bool IsNew(FormationState state) =>
        (_context.Formation is not { } mine || mine == state.Formation) && !(_context.State?.Version >= state.Version);

    private void Learn(FormationState state)
    {
        if (_context.Formation is { } mine && mine != state.Formation)
            Refuse(mine, state.Formation);
        _assumptions.CheckHistory(state);
        if (!IsNew(state))
            return;
        if (_context.Formation is null)
        {
            _context.Formation = state.Formation;
            _context.Effects.Add(new VoterEffect.SaveFormation(state.Formation));
        }

        var before = _context.State;
        _context.State = _context.NodeStatus.Register = state;
        _askedForStateAt = null;
        _context.Voters = state.VoterConfiguration;
        if (_limits is null)
            _context.NodeStatus.LimitsArePending = _context.Options.Application != default;
        _leases.OnLearned(before, state);
        StepProposer(new ProposerInput.Learned(state));
        StepAcceptor(new AcceptorInput.Learned(state));
        // Notify the replicas first: other components send requests to a new primary at once.
        _replicas.TellOfViews(before, state);
        _context.Effects.Add(new VoterEffect.StateLearned(state));
        _replicas.FollowPlacement();
    }

    /// <summary>Epochs and ballots of two formations are not comparable, so their data must never mix.</summary>
    private void Refuse(FormationId mine, FormationId other)
    {
        if (_refused == other)
            return;
        _refused = other;
        _context.Effects.Add(
            new VoterEffect.LogMessage(
                "membership",
                $"the data of {_context.Options.Self} belongs to formation {mine}, but other nodes report formation {other}, "
                    + "so it does not participate. To add it as a new node, remove it from that formation's voters and "
                    + "start it with an empty data directory"
            )
        );
    }
}
