using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Failover.Logs;

/// <summary>Fails while this node cannot accept, read or store events, and reports the start time and the cause.</summary>
internal sealed class LogHealth(CircuitBreakers circuits) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(
            circuits.Faults.ToArray() is { Length: > 0 } faults
                ? new HealthCheckResult(context.Registration.FailureStatus, string.Join("; ", faults))
                : HealthCheckResult.Healthy()
        );
}
