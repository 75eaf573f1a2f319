namespace Failover.Node.Hosting;

/// <summary>The lifetime of a host inside another one, which handles the signals.</summary>
internal sealed class NestedHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
