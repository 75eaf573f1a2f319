using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Logs;

/// <summary>Degraded while this node has a loss that no operator has acknowledged. The node still accepts and stores events.</summary>
internal sealed class LossHealth(LossFile losses) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(losses.Fault is { } loss ? HealthCheckResult.Degraded($"{loss}") : HealthCheckResult.Healthy());
}
