using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Core.Nodes;

/// <summary>The keeper of one of two sites. Until when the site may acknowledge stands on the board before any effect is carried out.</summary>
internal sealed class SiteStation(SiteKeeper keeper, StatusBoard board, ISiteHost host) : Station<SiteInput, SiteEffect>
{
    public SiteKeeper Keeper => keeper;

    protected override void Step(SiteInput input, List<SiteEffect> effects)
    {
        keeper.Wall = board.Wall?.EarliestAt(host.Now) ?? host.WallNow;
        // A deadline is judged by how things stand then.
        if (input is SiteInput.DeadlineReached && host.Report() is { } own)
            keeper.Step(new SiteInput.Observed(own), host.Now, effects);
        keeper.Step(input, host.Now, effects);
        board.SiteHeldUntil = keeper.HeldUntil(host.Now);
        host.Stepped(keeper);
    }

    protected override void Route(SiteEffect effect) => Routes.Send(effect, this, host);

    protected override void Rest() => host.WakeSite(keeper.NextDeadline);
}
