using Failover.Core.Views;
using Failover.Monitor.Policy;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>The members, their share of the partitions, and the progress of changes.</summary>
/// <param name="Copies">Copies per partition; null means one on every data node.</param>
/// <param name="Moving">Number of partitions that still have a replica to add, catch up or drop.</param>
/// <param name="Obstacles">Conditions that may block a membership change.</param>
internal sealed record MembersDocument(
    long Version,
    int Partitions,
    int? Copies,
    int Moving,
    IReadOnlyList<MemberDocument> Nodes,
    IReadOnlyList<string> Obstacles
);

/// <param name="Stage"><c>not-added</c>, <c>joining</c>, <c>active</c>, <c>leaving</c> or <c>removed</c>.</param>
/// <param name="Replicas">Number of partitions in which the member is in sync.</param>
internal sealed record MemberDocument(
    string Node,
    string Stage,
    string? Zone,
    bool Reachable,
    bool Voter,
    int Replicas,
    int Primaries
);

internal static class MembersPicture
{
    public static ServiceAnswer<MembersDocument> Of(NodeParts parts)
    {
        if (parts.Knowledge.State is not { } state)
            return new Refusal(RefusalReason.NoPrimary, "the formation's state is not known yet");

        var roster = new Roster(state, parts.LiveReport);
        var replicas = state.Views.Values.SelectMany(v => v.InSync).CountBy(r => r.Node).ToDictionary();
        var primaries = state.Views.Values.CountBy(v => v.Primary.Node).ToDictionary();
        var names = state.Members.Keys.Union(state.Voters).Union(parts.Directory.Nodes.Keys).Order().ToArray();
        MemberDocument[] nodes =
        [
            .. names.Select(node => new MemberDocument(
                node.Value,
                StageOf(state, node, parts),
                roster.ZoneOf(node) is { Length: > 0 } zone ? zone : null,
                roster.IsUp(node),
                state.Electorate.All.Contains(node),
                replicas.GetValueOrDefault(node),
                primaries.GetValueOrDefault(node)
            )),
        ];
        string[] obstacles =
        [
            .. state.Members.Where(m => m.Value.Stays && !roster.IsUp(m.Key)).Select(m => $"{m.Key} is unreachable"),
            .. state.Members.Keys.Where(roster.IsJoiningWithoutVotes).Select(node => $"{node} cannot vote yet"),
            .. state.Maintenance.Where(roster.Stays).Select(node => $"{node} is in maintenance"),
            .. state.Paused && primaries.Keys.Any(node => !roster.IsUp(node))
                ? ["automatic failover is paused"]
                : (string[])[],
            .. roster.DataNodes.Count() < roster.FewestCopies
                ? [$"there are fewer than {roster.FewestCopies} data nodes"]
                : (string[])[],
            .. roster.Shortage() is { } shortage ? [shortage] : (string[])[],
        ];
        var moving = new PlacementPlan(roster, isLost: _ => false, concurrentMoves: 0).Moving.Count;
        return new MembersDocument(
            state.Version,
            state.Views.Count,
            state.Copies == 0 ? null : state.Copies,
            moving,
            nodes,
            obstacles
        );
    }

    public static string StageOf(FormationState? state, NodeId node, NodeParts parts) =>
        state?.StageOf(node)?.ToString().ToLowerInvariant()
        ?? (
            parts.Sights.Peers.GetValueOrDefault(node)?.Report?.Profile is { AwaitsAdd: true } ? "not-added" : "active"
        );
}
