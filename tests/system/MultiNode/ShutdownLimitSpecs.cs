using Akka.Actor;
using Failover.Node.Membership;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

public sealed class ShutdownLimitSpecs
{
    [Theory]
    [InlineData(60, 60, "failover.application.timeout = 30 s")]
    [InlineData(315, 315, "failover.application.timeout = 300 s")]
    [InlineData(310, 400, "failover.service.stop-timeout = 300 s")]
    [InlineData(340, 340, "failover.replication.switchover-timeout = 300 s")]
    [InlineData(7, 7, "akka.coordinated-shutdown.phases.before-service-unbind.timeout = 7 s")]
    public async Task The_limit_of_the_handover_covers_what_the_settings_allow(int min, int max, string setting)
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Settings =
                [
                    "failover.application.become-primary = [\"true\"]",
                    "failover.application.become-standby = [\"true\"]",
                    "failover.replication.switchover-timeout = 5 s",
                    setting,
                ],
            }
        );

        var shutdown = CoordinatedShutdown.Get(formation["app1"].Services.GetRequiredService<NodeSystem>().Actors);

        Assert.InRange(shutdown.Timeout(CoordinatedShutdown.PhaseBeforeServiceUnbind).TotalSeconds, min, max);
    }
}
