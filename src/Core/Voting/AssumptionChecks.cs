using Failover.Core.Consensus;

namespace Failover.Core.Voting;

/// <summary>Reports violated protocol assumptions: once in the log, and in every heartbeat while they last.</summary>
internal sealed class AssumptionChecks(VoterContext context)
{
    public ImmutableArray<string> Warnings { get; private set; } = [];

    public void CheckClock(Peer peer, LeaseResponses responses)
    {
        if (responses.AnsweredAt is not { } answeredAt || responses.Run != peer.Incarnation)
            return;
        peer.Clock.Replied(responses.SentAt, answeredAt, context.Now);
        if (!peer.Clock.Disagrees && Warnings.IsEmpty)
            return;

        var warning =
            $"the clock rates of {context.Options.Self} and {responses.Voter} differ by more than 5%, or a machine was suspended: reads may be stale";
        if (peer.Clock.Disagrees)
            Warn(warning);
        else
            Warnings = Warnings.Remove(warning);
    }

    /// <summary>Committed states form one history. It forks only if voters have lost votes without noticing.</summary>
    public void CheckHistory(FormationState other)
    {
        if (context.State is null || context.State.Formation != other.Formation)
            return;
        var (older, newer) = context.State.Version < other.Version ? (context.State, other) : (other, context.State);
        if (
            older.History is [.., var last]
            && newer.History is [var first, ..]
            && first.Version <= last.Version
            && !newer.History.Any(e => (e.Version, e.Kind, e.By, e.At) == (last.Version, last.Kind, last.By, last.At))
        )
            Warn(
                $"{context.Options.Self} has seen two conflicting histories of the formation: a voter is running on an outdated copy of its data directory, and acknowledged writes may be lost"
            );
    }

    private void Warn(string warning)
    {
        if (Warnings.Contains(warning))
            return;
        Warnings = Warnings.Add(warning);
        context.Effects.Add(new VoterEffect.LogMessage("health", warning));
    }
}
