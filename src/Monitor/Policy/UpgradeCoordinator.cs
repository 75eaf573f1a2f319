using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Enables the features of a newer release once all members support them.</summary>
internal sealed class UpgradeCoordinator(PolicyContext context)
{
    private bool _isProposing;

    public void Review(FormationState state, ICollection<PolicyEffect> effects)
    {
        if (_isProposing || context.Options.PolicyRole != PolicyRole.Monitor)
            return;
        if (
            state.Level >= ProtocolLevel.Newest
            && (state.IsSigned || context.ReportOf(context.Options.Self) is { Signs: false })
        )
            return;
        var all = CommonCapabilities.Of(state, context.ReportOf, context.Nodes.Keys.Where(context.IsUp));
        // Below the minimum level, only nodes of this release are admitted, so a lost node must not block the upgrade.
        Change? change =
            state.Level < ProtocolLevel.Minimum ? new Change.RaiseLevel(ProtocolLevel.Minimum)
            : all.Level > state.Level && context.Options.UpgradesItself
                ? new Change.RaiseLevel(all.Level) { VotersSince = state.VotersSince }
            : all.Sign && !state.IsSigned ? new Change.RequireSignatures()
            : null;
        if (change is null)
            return;
        _isProposing = true;
        effects.Add(new PolicyEffect.Propose(change));
    }

    public void OnProposalEnded(Change change)
    {
        if (change is Change.RaiseLevel or Change.RequireSignatures)
            _isProposing = false;
    }
}
