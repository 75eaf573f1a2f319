using Akka.Actor;
using Akka.Cluster;
using Failover.Node.Membership;
using Microsoft.AspNetCore.Mvc;

namespace Failover.Node.Http;

/// <summary>An operator's actions on the cluster's members. <c>GET /cluster</c> lists them.</summary>
internal static class MemberEndpoints
{
    public static void MapMembers(this IEndpointRouteBuilder api)
    {
        var members = api.MapGroup("/members").AsCommands().ProducesProblem(404);
        var guard = new LeaveGuard();
        members.MapPost("/{node}/leave", (string node, INodeService service, [FromServices] NodeSystem system) =>
            TakeOut(
                node,
                service,
                Cluster.Get(system.Actors),
                (c, a) => guard.Leave(c, a, service.Current, new(node)),
                "leaves the cluster"
            )
        );
        members.MapPost("/{node}/down", (string node, INodeService service, [FromServices] NodeSystem system) =>
            TakeOut(node, service, Cluster.Get(system.Actors), (c, a) => c.Down(a), "is declared down")
        );
        members.MapPost("/down-unreachable", ([FromServices] NodeSystem system) =>
        {
            var cluster = Cluster.Get(system.Actors);
            var addresses = cluster.State.Unreachable.Select(member => member.Address).Order().ToList();
            addresses.ForEach(cluster.Down);
            return new MessageDocument(
                addresses.Count == 0 ? "no member is unreachable" : $"declared down: {string.Join(", ", addresses)}"
            );
        });
    }

    private static MessageDocument TakeOut(
        string node,
        INodeService service,
        Cluster cluster,
        Action<Cluster, Address> how,
        string done
    )
    {
        if (service.Current.Nodes.FirstOrDefault(n => n.Node.Value == node)?.Address is not { } known)
            throw new ProblemException(new Problem(404, "unknown-node", $"there is no node {node} in the cluster"));
        var address = Address.Parse(known);
        // The cluster would silently ignore the command.
        if (cluster.State.Members.All(member => member.Address != address))
            throw new ProblemException(
                new Problem(
                    409,
                    "conflict",
                    $"{node} is not currently a cluster member; if it has just started, retry in a moment"
                )
            );
        how(cluster, address);
        return new MessageDocument($"{node} {done}");
    }
}
