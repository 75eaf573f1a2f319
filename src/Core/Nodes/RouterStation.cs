using Failover.Core.Routing;

namespace Failover.Core.Nodes;

/// <summary>A node's router.</summary>
internal sealed class RouterStation(Router router, IRouterHost host) : Station<RouterInput, RouterEffect>
{
    public Router Router => router;

    protected override void Step(RouterInput input, List<RouterEffect> effects) =>
        router.Step(input, host.Now, effects);

    protected override void Route(RouterEffect effect) => host.Perform(effect);

    protected override void Rest() => host.WakeRouter(router.NextDeadline);
}
