using Failover.Logs.Sources;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Logs;

/// <summary>Degraded while this node rejects events because a consumer could not read them. It still serves keys.</summary>
internal sealed class SharedInboxHealth(SharedInbox inbox) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(
            inbox.Fault is { } fault ? HealthCheckResult.Degraded($"{fault}") : HealthCheckResult.Healthy()
        );
}
