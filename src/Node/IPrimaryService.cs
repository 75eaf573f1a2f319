namespace Failover.Node;

/// <summary>Work that must run on only one node of the formation: the primary.</summary>
/// <remarks>
/// Add it with <see cref="FailoverExtensions.AddPrimaryService{T}(WebApplicationBuilder)"/>. Each run gets a new instance in a new
/// dependency injection scope. A run that throws is restarted after a short delay. One that returns is finished for this term, and the next
/// primary runs the service again.
/// </remarks>
public interface IPrimaryService
{
    /// <summary>Called when this node has become primary, and the service has stopped on the previous one.</summary>
    /// <param name="term">Signals when the service must stop, and provides the fencing token for its writes.</param>
    /// <returns>
    /// A task that must complete soon after <see cref="PrimaryTerm.Lost"/>. If the service still runs <c>failover.service.stop-timeout</c>
    /// later, its process is terminated, because the next primary waits no longer.
    /// </returns>
    Task RunAsync(PrimaryTerm term);
}
