using Akka.Actor;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Sites;
using Failover.Core.Voting;
using Failover.Node.Membership;

namespace Failover.Node.Sites;

/// <summary>
/// Runs on a data node without <c>failover.site</c>. If its formation is one of two sites, the node cannot know whether that site
/// is still active, so it acknowledges nothing and gives up the primary role. Removing the setting from all data nodes is how an
/// operator dissolves the pair.
/// </summary>
internal sealed class MissingSiteWatch : ReceiveActor
{
    private readonly SharedNodeStatus _nodeStatus;
    private readonly PeerDirectory _directory;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _voter;
    private FormationState? _state;
    private bool _isProposing;

    public MissingSiteWatch(SharedNodeStatus nodeStatus, PeerDirectory directory, IActorRef voter)
    {
        (_nodeStatus, _directory, _voter) = (nodeStatus, directory, voter);
        Receive<StateLearned>(m => Check(m.State));
        Receive<PeerAdmitted>(_ => Check(_state));
        Receive<ChangeEnded>(ended =>
        {
            _isProposing = false;
            Check(
                ended.Outcome is ProposalOutcome.Done { State: { } done } && !(_state?.Version > done.Version)
                    ? done
                    : _state
            );
        });
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(PeerAdmitted));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Check(FormationState? state)
    {
        _state = state;
        var site = state?.Site?.Name;
        var fault =
            site is not null && _directory.Nodes.Values.Any(n => n is { HasData: true, HasSite: true })
                ? $"failover.site is not set on this node, but its formation is site {site}: it cannot be primary"
                : null;
        if (fault is not null && _nodeStatus.SiteFault is null)
            _log.Warning("{0}", fault);
        _nodeStatus.SiteFault = fault;
        _nodeStatus.SiteHeldUntil = fault is null ? Instant.Never : null;
        if (fault is not null || _isProposing || state is null || NextChange(state) is not { } change)
            return;
        _isProposing = true;
        _voter.Tell(new ProposeChange(change, TimeSpan.FromSeconds(5)));
    }

    /// <summary>A dissolved pair has no <see cref="SiteCoordinator"/> to begin the term that raised epochs need.</summary>
    private Change.TakeSite? NextChange(FormationState state)
    {
        // A replica on a node that is not admitted yet may still have the setting.
        if (
            state.Site is not { } site
            || state.Views.Values.SelectMany(v => v.InSync).Any(r => _directory.Find(r.Node) is null)
        )
            return null;
        var report = SiteReport.Of(site.Name, state, (_, _) => null);
        return site.IsActive && report.NeedsTerm
            ? new Change.TakeSite(site.OwnTermAfter(report.TermFloor), site.Grants, SiteCoordinator.EpochsRaised)
            : null;
    }
}
