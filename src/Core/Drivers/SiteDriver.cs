using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>Runs the site coordinator. Publishes the expiry of the site's lease before any effect is executed.</summary>
internal sealed class SiteDriver(SiteCoordinator coordinator, SharedNodeStatus nodeStatus, ISiteHost host)
    : Driver<SiteInput, SiteEffect>
{
    public SiteCoordinator Coordinator => coordinator;

    protected override void Step(SiteInput input, List<SiteEffect> effects)
    {
        coordinator.Wall = nodeStatus.Wall?.EarliestAt(host.Now) ?? host.WallNow;
        // Refresh the site's status first, so that the deadline is not handled with stale data.
        if (input is SiteInput.DeadlineReached && host.Report() is { } own)
            coordinator.Step(new SiteInput.Observed(own), host.Now, effects);
        coordinator.Step(input, host.Now, effects);
        nodeStatus.SiteHeldUntil = coordinator.HeldUntil(host.Now);
        host.Stepped(coordinator);
    }

    protected override void Route(SiteEffect effect) => EffectDispatcher.Send(effect, this, host);

    protected override void Rest() => host.WakeSite(coordinator.NextDeadline);
}
