using Failover.Node.Api;
using Failover.Node.Status;

namespace Failover.Node.Http;

/// <param name="Former">The members that are permanently excluded.</param>
/// <inheritdoc cref="RecoveryPlan"/>
internal sealed record RecoveryDocument(
    string Node,
    string Formation,
    int InSync,
    int Behind,
    int Missing,
    IReadOnlyList<string> Former,
    IReadOnlyDictionary<string, int> Reachable
);

/// <summary>Adding, removing and replacing nodes, and recovery from a lost majority.</summary>
internal static class NodeEndpoints
{
    public static void MapNodes(this IEndpointRouteBuilder api)
    {
        api.MapGet("/nodes", (INodeService node) => node.Admin.Members.OrProblem());
        api.MapGet("/recovery", (INodeService node) => Document(node.Self, node.Admin.Recovery.OrProblem()))
            .ProducesProblem(409);

        var changes = api.MapGroup("").AsCommands().ProducesProblem(404).ProducesProblem(409);
        changes.MapPut("/nodes/{node}", (HttpRequest request, string node, string? replaces, bool? allowFewVoters) =>
            request.Ask(
                new Operation.ChangeMembers(new(node), replaces is null ? null : new(replaces), allowFewVoters ?? false)
            )
        );
        changes.MapDelete("/nodes/{node}", (HttpRequest request, string node, bool? allowFewVoters) =>
            request.Ask(new Operation.ChangeMembers(null, new(node), allowFewVoters ?? false))
        );
        // The name keeps a load balancer from choosing the survivor.
        changes.MapPost("/recovery/{node}", (HttpRequest request, string node) =>
            request.Ask(new Operation.Recover(new(node)))
        );
    }

    private static RecoveryDocument Document(NodeId self, RecoveryPlan plan) =>
        new(
            self.Value,
            plan.State.Formation.ToString(),
            plan.InSync,
            plan.Behind,
            plan.Missing,
            [
                .. plan
                    .State.VoterConfiguration.All.Union(
                        plan.State.Members.Where(m => m.Value.Stage != Core.Consensus.MemberStage.Removed)
                            .Select(m => m.Key)
                    )
                    .Except([self])
                    .Order()
                    .Select(node => node.Value),
            ],
            plan.Reachable.ToDictionary(node => node.Key.Value, node => node.Value)
        );
}
