using Failover.Core.Consensus;
using Failover.Node.Routing;

namespace Failover.Node.Status;

/// <summary>The data that a recovery from this node would keep and lose.</summary>
/// <param name="State">The newest state that this node knows.</param>
/// <param name="InSync">The partitions in which it was in sync in that state.</param>
/// <param name="Behind">The partitions of which it has a replica that was not in sync.</param>
/// <param name="Missing">The partitions of which it has no replica.</param>
/// <param name="Reachable">The other live nodes, each with the number of partitions in which it was in sync.</param>
internal sealed record RecoveryPlan(
    FormationState State,
    int InSync,
    int Behind,
    int Missing,
    ImmutableSortedDictionary<NodeId, int> Reachable
)
{
    public static RequestError NotNeeded { get; } =
        new(
            RefusalReason.Conflict,
            "a majority of the voters is reachable, so no recovery is needed; use `failover node remove` for dead nodes"
        );

    public static ServiceResult<RecoveryPlan> Of(NodeContext context)
    {
        var state = new[] { context.StateCache.State, context.Remembered }.MaxBy(known => known?.Version);
        var unavailability =
            state is null ? $"{context.Self} has no stored formation state; use another node, or import a backup"
            : context.Directory.Find(context.Self) is not { HasData: true }
                ? $"{context.Self} holds no data; use a data node"
            : !context.IsDurable
                ? $"{context.Self} keeps its data only in memory, and a recovery restarts it; run `failover export --replica {context.Self}`, and import that into a new formation"
            // The register keeps its site after an operator has dissolved the pair.
            : state.Site is not null
            && context.Directory.Nodes.Values.Any(node => node is { HasData: true, HasSite: true })
                ? "this formation is one of two sites; let the other site take over, and set this one up again"
            : context.Clock.WallNow is var now && RestoredEpochs.At(now) < RestoredEpochs.First
                ? $"the clock of {context.Self} is not set, and new fencing tokens are derived from it"
            : null;
        if (unavailability is not null)
            return new RequestError(RefusalReason.Conflict, unavailability);

        var counts = state!
            .Views.CountBy(v =>
                context.NodeStatus.Of(v.Key) is not { } own ? nameof(Missing)
                : v.Value.Contains(own.Replica) ? nameof(InSync)
                : own.Last == Position.Zero ? nameof(Missing)
                : nameof(Behind)
            )
            .ToDictionary();
        var live = context.PeerStatuses.Peers.Keys.Where(node =>
            node != context.Self && context.LiveReport(node) is not null
        );
        return state.VoterConfiguration.IsMajority(node => context.LiveReport(node) is { HasNoVotes: false })
            ? NotNeeded
            : new RecoveryPlan(
                state,
                counts.GetValueOrDefault(nameof(InSync)),
                counts.GetValueOrDefault(nameof(Behind)),
                counts.GetValueOrDefault(nameof(Missing)),
                live.ToImmutableSortedDictionary(
                    node => node,
                    node =>
                        state.Views.Count(v =>
                            context.LiveReport(node)?.Of(v.Key) is { } report && v.Value.Contains(report.Replica)
                        )
                )
            );
    }
}
