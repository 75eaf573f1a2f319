using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Node.Http;

/// <summary>Exposes the result of <c>GET /health</c> to the application's health checks.</summary>
internal sealed class NodeHealthCheck(INodeService node, DirectoryWatch? disk = null) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var now = node.Current;
        var reasons = Views.Unhealthy(now);
        if (disk?.Problem is { } problem)
            reasons = [.. reasons, problem];
        return Task.FromResult(
            reasons is not [] ? new HealthCheckResult(context.Registration.FailureStatus, string.Join("; ", reasons))
            : Views.Degraded(now) is [_, ..] degraded ? HealthCheckResult.Degraded(string.Join("; ", degraded))
            : HealthCheckResult.Healthy()
        );
    }
}
