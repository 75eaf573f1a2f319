using Failover.Core.Consensus;

namespace Failover.Monitor.Policy;

/// <summary>Completes a change of voters whose proposer has failed between two steps.</summary>
/// <remarks>
/// While both lists apply, losing a majority of either stops the register. The node that began the change normally completes it
/// within milliseconds. Both may try, because each step is applied only once.
/// </remarks>
internal sealed class VoterChangeFinisher(PolicyContext context)
{
    /// <summary>The step that the change has reached, and when this instance first saw it there.</summary>
    private (long VotersSince, long LeasesNeed, Instant At)? _step;
    private bool _isProposing;

    public void Review(FormationState state, Instant now, ICollection<PolicyEffect> effects)
    {
        if (state.Previous.IsEmpty)
        {
            _step = null;
            return;
        }

        if (_step is not { } step || (step.VotersSince, step.LeasesNeed) != (state.VotersSince, state.LeasesNeed))
            _step = step = (state.VotersSince, state.LeasesNeed, now);
        if (_isProposing)
            return;
        var due = step.At + context.Options.SettleVotersAfter;
        if (now < due)
        {
            context.WakeAt(due);
        }
        else if (context.MayDecide(now))
        {
            _isProposing = true;
            effects.Add(new PolicyEffect.Propose(new Change.SettleVoters()));
        }
    }

    public void OnProposalEnded(PolicyInput.ProposalEnded ended, Instant now)
    {
        if (ended.Change is not Change.SettleVoters)
            return;
        _isProposing = false;

        // After a failure, wait just as long again.
        if (ended.Outcome is not ProposalOutcome.Done && _step is { } step)
            _step = step with { At = now };
    }
}
