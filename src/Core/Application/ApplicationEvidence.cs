using Failover.Core.Voting;

namespace Failover.Core.Application;

/// <summary>The state of the operator's application, combined from the nodes' reports. Without reports, it rules out no node.</summary>
/// <remarks>It only guides choices. A promotion depends on a linearizable read: see <see cref="ApplicationReplication"/>.</remarks>
internal sealed class ApplicationEvidence
{
    public static readonly ApplicationEvidence None = new(null, []);

    private readonly Dictionary<NodeId, ApplicationReport> _reports = [];
    private readonly ApplicationReport? _ofPrimary;

    /// <param name="primary">The primary of partition 0.</param>
    /// <param name="reports">Those of the live nodes, and the primary's last one even if it is down.</param>
    public ApplicationEvidence(NodeId? primary, IEnumerable<NodeReport?> reports)
    {
        foreach (var report in reports)
        {
            if (report?.Application is { } application)
                _reports[report.Node] = application;
        }

        _ofPrimary = primary is { } node ? ReportOf(node) : null;
        // A deleted key has no version. The primary reads it most often.
        Set = _ofPrimary?.Set is { IsAbsent: true } absent
            ? absent
            : _reports.Values.Select(report => report.Set).OfType<EligibleSet>().MaxBy(set => set.Version);
    }

    public bool IsEmpty => _reports.Count == 0;

    /// <summary>Null if no node has read it.</summary>
    public EligibleSet? Set { get; }

    public ApplicationReport? ReportOf(NodeId node) => _reports.GetValueOrDefault(node);

    /// <returns>Null if the node's server may be promoted.</returns>
    public string? WhyIneligible(NodeId node) =>
        ReportOf(node) is { Server.IsPromotable: false } ? $"the application on {node} lacks data"
        : Set?.Allows(node) == false ? $"the application on {node} is not in sync"
        : null;

    /// <summary>A planned move needs a running standby too, except for the first promotion.</summary>
    /// <returns>Null if a switchover to the node may begin.</returns>
    public string? WhyNoSwitchover(NodeId node) =>
        WhyIneligible(node)
        ?? (
            _ofPrimary?.State != TermState.Refused
            && Set is { IsAbsent: false }
            && ReportOf(node) is { Server.Role: ServerRole.Stopped }
                ? $"the application on {node} is stopped"
                : null
        );

    /// <summary>
    /// The best successor has the lowest rank. Among eligible nodes, one whose promotion has failed comes last, so that each gets a turn.
    /// The last good primary comes first, then running servers, and then the highest position.
    /// </summary>
    public (bool, Epoch, bool, bool, long) RankOf(NodeId node)
    {
        var report = ReportOf(node);
        return (
            WhyIneligible(node) is not null,
            report is { State: TermState.Failed or TermState.Refused or TermState.Lost } ? report.Term : Epoch.None,
            report?.State != TermState.HandedOver,
            report?.Server.Role == ServerRole.Stopped,
            -(report?.Server.Position ?? 0)
        );
    }

    /// <returns>How far a standby is behind the serving primary; null if that is unknown.</returns>
    public long? LagOf(NodeId node) =>
        _ofPrimary is { Serves: true, Server: { Position: { } written } server }
        && ReportOf(node)?.Server.Role != ServerRole.Primary
        && (server.PositionOf(node) ?? ReportOf(node)?.Server.Position) is { } received
            ? Math.Max(0, written - received)
            : null;
}
