using Failover.Core.Voting;
using Failover.Node.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Node.Tests.Http;

public sealed class OutageViewTests : HttpTests
{
    [Fact]
    public async Task A_full_store_is_degraded_and_passes_every_probe()
    {
        Report(OutageCause.Full);

        foreach (var path in (string[])["/health", "/kv-store/v1/health", "/readiness", "/primary", "/read-only"])
            Assert.Equal(200, await Status(path));
        var health = await Document("/health");
        Assert.Equal("degraded", health.GetProperty("status").GetString());
        Assert.Equal("partition 0: reason; advice", health.GetProperty("reasons")[0].GetString());
        Assert.False(
            (await Document("/kv-store/v1/health")).GetProperty("cluster").GetProperty("can_accept_writes").GetBoolean()
        );
        Assert.Equal(
            HealthStatus.Degraded,
            (await new NodeHealthCheck(Service).CheckHealthAsync(new(), default)).Status
        );
    }

    [Fact]
    public async Task Unanswered_reads_fail_health_and_readiness_but_leave_the_role_alone()
    {
        Service.Current = Formations.With(view: p => p with { IsBlocked = true });
        Report(OutageCause.NoReply);

        Assert.Equal("partition 0: reason; advice", Detail(await IsProblem(await Get("/health"), 503, "unhealthy")));
        Assert.Equal(503, await Status("/readiness"));
        Assert.Equal(200, await Status("/primary"));
        Assert.Equal(200, await Status("/health?local=true"));
        var metrics = (await Body("/metrics")).Split('\n');
        Assert.Contains("""failover_outage_partitions{cause="no-reply"} 1""", metrics);
        Assert.Contains("""failover_partition_serving{partition="0"} 0""", metrics);
    }

    private void Report(OutageCause cause) =>
        Service.Current = Service.Current with { Outages = [new(new(cause, "reason", "advice"), [new(0)], default)] };
}
