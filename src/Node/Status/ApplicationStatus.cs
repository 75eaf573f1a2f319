using Failover.Core.Application;

namespace Failover.Node.Status;

/// <summary>Describes the operator's application for status pages.</summary>
/// <param name="primary">The primary of partition 0.</param>
internal sealed class ApplicationStatus(ApplicationEvidence evidence, NodeId? primary)
{
    /// <returns>Null unless the node has a handler that reports.</returns>
    public ApplicationDocument? Of(NodeId node) =>
        evidence.ReportOf(node) is { } report
            ? new(
                report.Server.Role.ToString().ToLowerInvariant(),
                node == primary && report.Serves,
                evidence.Set is not null && evidence.WhyIneligible(node) is null,
                report.Server.Position,
                evidence.LagOf(node)
            )
            : null;

    /// <param name="live">The reachable data nodes.</param>
    public IEnumerable<string> Alarms(IEnumerable<NodeId> live)
    {
        if (primary is { } node && evidence.ReportOf(node) is { Serves: false })
            yield return evidence.Set is { } set && !set.Allows(node)
                ? $"the application has no primary: only {ListFormatting.List(set.Nodes)} may be promoted"
                : $"the application on {node} does not serve";
        foreach (var reason in live.Where(n => n != primary).Select(evidence.WhyIneligible).OfType<string>())
            yield return $"{reason}, and cannot be promoted";
    }
}
