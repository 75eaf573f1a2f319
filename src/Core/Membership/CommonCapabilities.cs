using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Core.Membership;

/// <summary>The capabilities that all members of a formation share.</summary>
/// <param name="Level">The newest protocol level that all support.</param>
/// <param name="Sign">All have the secret.</param>
/// <param name="Holding">Members that prevent a higher level: they do not support it, or are unreachable.</param>
internal sealed record CommonCapabilities(ProtocolLevel Level, bool Sign, ImmutableArray<NodeId> Holding)
{
    /// <param name="reportOf">A live node's report; null if it is unreachable.</param>
    /// <param name="others">Live nodes besides the voters and the in-sync replicas.</param>
    public static CommonCapabilities Of(
        FormationState state,
        Func<NodeId, NodeReport?> reportOf,
        IEnumerable<NodeId> others
    ) =>
        Of(
            state
                .VoterConfiguration.All.Concat(state.Views.Values.SelectMany(v => v.InSync).Select(r => r.Node))
                .Concat(others),
            reportOf
        );

    /// <inheritdoc cref="Of(FormationState, Func{NodeId, NodeReport}, IEnumerable{NodeId})"/>
    public static CommonCapabilities Of(IEnumerable<NodeId> members, Func<NodeId, NodeReport?> reportOf)
    {
        var reports = members.Distinct().Order().Select(node => (Node: node, Report: reportOf(node))).ToArray();
        if (Mutant.RaiseEarly)
            reports = [.. reports.OrderByDescending(r => r.Report?.SupportedLevels.Newest).Take(1)];
        return new CommonCapabilities(
            reports.Select(r => r.Report?.SupportedLevels.Newest ?? default).DefaultIfEmpty().Min(),
            reports.Length > 0 && reports.All(r => r.Report is { Signs: true }),
            [.. reports.Where(r => !(r.Report?.SupportedLevels.Newest >= ProtocolLevel.Newest)).Select(r => r.Node)]
        );
    }
}
