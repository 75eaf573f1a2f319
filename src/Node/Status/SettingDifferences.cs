using Failover.Core.Voting;

namespace Failover.Node.Status;

/// <summary>Settings on which nodes disagree. That is safe, and normal during a rolling change.</summary>
internal static class SettingDifferences
{
    /// <summary>One line for each setting. Nodes that do not report a setting are ignored for it.</summary>
    public static IEnumerable<string> Of(IEnumerable<NodeReport> reports) =>
        reports
            .OrderBy(report => report.Node)
            .SelectMany(report => report.Settings, (report, setting) => (report.Node, setting.Key, setting.Value))
            .GroupBy(each => each.Key, (name, all) => (Name: name, Values: all.ToLookup(e => e.Value, e => e.Node)))
            .Where(setting => setting.Values.Count > 1)
            .Select(setting =>
                $"{setting.Name} differs: {string.Join("; ", setting.Values.Select(nodes => $"{nodes.Key} on {HealthMessages.List(nodes)}"))}"
            )
            .Order(StringComparer.Ordinal);
}
