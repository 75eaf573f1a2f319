using Failover.Core.Routing;

namespace Failover.Core.Drivers;

internal sealed class RouterDriver(Router router, IRouterHost host) : Driver<RouterInput, RouterEffect>
{
    public Router Router => router;

    protected override void Step(RouterInput input, List<RouterEffect> effects) =>
        router.Step(input, host.Now, effects);

    protected override void Route(RouterEffect effect) => host.Perform(effect);

    protected override void Rest() => host.WakeRouter(router.NextDeadline);
}
