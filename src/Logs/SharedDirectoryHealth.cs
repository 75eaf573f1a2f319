using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Logs;

/// <summary>Degraded while this node rejects events because a consumer would use other files. It still serves keys.</summary>
internal sealed class SharedDirectoryHealth(SharedDirectory shared) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(
            shared.Fault is { } fault ? HealthCheckResult.Degraded($"{fault}") : HealthCheckResult.Healthy()
        );
}
