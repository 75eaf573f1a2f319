using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Voting;

namespace Failover.Monitor.Policy;

/// <summary>Enables the features of a newer release once all members support them.</summary>
internal sealed partial class MonitorPolicy
{
    private bool _agreeing;

    private void Agree(FormationState state, ICollection<PolicyEffect> effects)
    {
        if (_agreeing || _options.PolicyRole != PolicyRole.Monitor)
            return;
        if (
            state.Level >= ProtocolLevel.Newest
            && (state.IsSigned || _context.ReportOf(_options.Self) is { Signs: false })
        )
            return;
        var all = CommonCapabilities.Of(state, _context.ReportOf, _context.Nodes.Keys.Where(_context.IsUp));
        // Below the minimum level, only nodes of this release are admitted, so a lost node must not block the upgrade.
        Change? change =
            state.Level < ProtocolLevel.Minimum ? new Change.RaiseLevel(ProtocolLevel.Minimum)
            : all.Level > state.Level && _options.UpgradesItself
                ? new Change.RaiseLevel(all.Level) { VotersSince = state.VotersSince }
            : all.Sign && !state.IsSigned ? new Change.RequireSignatures()
            : null;
        if (change is null)
            return;
        _agreeing = true;
        effects.Add(new PolicyEffect.Propose(change));
    }

    private void OnAgreementEnded(PolicyInput.ProposalEnded ended)
    {
        if (ended.Change is Change.RaiseLevel or Change.RequireSignatures)
            _agreeing = false;
    }
}
