using Failover.Core.Consensus;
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

internal static class MembersDocumentBuilder
{
    public static ServiceResult<MembersDocument> Of(NodeContext context)
    {
        if (context.StateCache.State is not { } state)
            return new RequestError(RefusalReason.NoPrimary, "the formation's state is not known yet");

        var memberDirectory = new MemberDirectory(state, context.LiveReport);
        var replicas = state.Views.Values.SelectMany(v => v.InSync).CountBy(r => r.Node).ToDictionary();
        var primaries = state.Views.Values.CountBy(v => v.Primary.Node).ToDictionary();
        var names = state.Members.Keys.Union(state.Voters).Union(context.Directory.Nodes.Keys).Order().ToArray();
        MemberDocument[] nodes =
        [
            .. names.Select(node => new MemberDocument(
                node.Value,
                StageOf(state, node, context),
                memberDirectory.ZoneOf(node) is { Length: > 0 } zone ? zone : null,
                memberDirectory.IsUp(node),
                state.VoterConfiguration.All.Contains(node),
                replicas.GetValueOrDefault(node),
                primaries.GetValueOrDefault(node)
            )),
        ];
        string[] obstacles =
        [
            .. state
                .Members.Where(m => m.Value.Stays && !memberDirectory.IsUp(m.Key))
                .Select(m => $"{m.Key} is unreachable"),
            .. state
                .Members.Keys.Where(memberDirectory.IsJoiningWithoutVotes)
                .Select(node => $"{node} cannot vote yet"),
            .. state.Maintenance.Where(memberDirectory.Stays).Select(node => $"{node} is in maintenance"),
            .. state.Paused && primaries.Keys.Any(node => !memberDirectory.IsUp(node))
                ? ["automatic failover is paused"]
                : (string[])[],
            .. memberDirectory.DataNodes.Count() < memberDirectory.FewestCopies
                ? [$"there are fewer than {memberDirectory.FewestCopies} data nodes"]
                : (string[])[],
            .. memberDirectory.Shortage() is { } shortage ? [shortage] : (string[])[],
        ];
        var moving = new PlacementPlan(memberDirectory, isLost: _ => false, concurrentMoves: 0).Moving.Count;
        return new MembersDocument(
            state.Version,
            state.Views.Count,
            state.Copies == 0 ? null : state.Copies,
            moving,
            nodes,
            obstacles
        );
    }

    public static string StageOf(FormationState? state, NodeId node, NodeContext context) =>
        state?.StageOf(node)?.ToString().ToLowerInvariant()
        ?? (
            context.PeerStatuses.Peers.GetValueOrDefault(node)?.Report?.Profile is { AwaitsAdd: true }
                ? "not-added"
                : "active"
        );
}
