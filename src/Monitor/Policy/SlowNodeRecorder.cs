using Failover.Core.Consensus;
using Failover.Core.Membership;

namespace Failover.Monitor.Policy;

/// <summary>Adds an entry to the history when a node becomes slow, and when it has recovered, even if no role moves.</summary>
internal sealed class SlowNodeRecorder(PolicyContext context)
{
    /// <summary>A Monitor whose process has just started has no verdicts yet, which is not a recovery.</summary>
    private static readonly TimeSpan VerdictsAfter = TimeSpan.FromSeconds(10);

    private readonly HashSet<NodeId> _proposing = [];

    public void Review(
        FormationState state,
        PolicyInput.NodeObserved observed,
        Instant now,
        ICollection<PolicyEffect> effects
    )
    {
        var (node, evidence) = (observed.Node, observed.Slowness?.Evidence);
        if (context.Options.PolicyRole != PolicyRole.Monitor || !context.IsUp(node))
            return;
        if (evidence is null && now - context.StartedAt < VerdictsAfter)
            return;
        var change = new Change.RecordSlowness(node, evidence);
        if (!change.IsIn(state) && _proposing.Add(node))
            effects.Add(new PolicyEffect.Propose(change));
    }

    public void OnProposalEnded(Change change)
    {
        if (change is Change.RecordSlowness recorded)
            _proposing.Remove(recorded.Node);
    }
}
