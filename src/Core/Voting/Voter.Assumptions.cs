using Failover.Core.Consensus;

namespace Failover.Core.Voting;

/// <summary>Reports violated protocol assumptions: once in the log, and in every heartbeat while they last.</summary>
internal sealed partial class Voter
{
    private ImmutableArray<string> _warnings = [];

    private void CheckClock(Peer peer, LeaseResponses responses)
    {
        if (responses.AnsweredAt is not { } answeredAt || responses.Run != peer.Incarnation)
            return;
        peer.Clock.Replied(responses.SentAt, answeredAt, _now);
        if (!peer.Clock.Disagrees && _warnings.IsEmpty)
            return;

        var warning =
            $"the clock rates of {_options.Self} and {responses.Voter} differ by more than 5%, or a machine was suspended: reads may be stale";
        if (peer.Clock.Disagrees)
            Warn(warning);
        else
            _warnings = _warnings.Remove(warning);
    }

    /// <summary>Committed states form one history. It forks only if voters have lost votes without noticing.</summary>
    private void CheckHistory(FormationState other)
    {
        if (_state is null || _state.Formation != other.Formation)
            return;
        var (older, newer) = _state.Version < other.Version ? (_state, other) : (other, _state);
        if (
            older.History is [.., var last]
            && newer.History is [var first, ..]
            && first.Version <= last.Version
            && !newer.History.Any(e => (e.Version, e.Kind, e.By, e.At) == (last.Version, last.Kind, last.By, last.At))
        )
            Warn(
                $"{_options.Self} has seen two conflicting histories of the formation: a voter is running on an outdated copy of its data directory, and acknowledged writes may be lost"
            );
    }

    private void Warn(string warning)
    {
        if (_warnings.Contains(warning))
            return;
        _warnings = _warnings.Add(warning);
        _effects.Add(new VoterEffect.LogMessage("health", warning));
    }
}
