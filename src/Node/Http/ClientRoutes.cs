using Failover.Node.Routing;

namespace Failover.Node.Http;

/// <summary>Tells clients where each key's primary is, through <c>GET /routes</c> and headers. See docs/develop/client.md.</summary>
internal static class ClientRoutes
{
    private const string FormationHeader = "Failover-Formation";

    public static void MapRoutes(this IEndpointRouteBuilder api) =>
        api.MapGet("/routes", Get).CountAs("view").ProducesProblem(503);

    /// <summary>Describes the key's partition in the response. A client refreshes its routes when the primary is not the one it expects.</summary>
    public static void DescribeKey(HttpResponse response, INodeService node, Bytes key)
    {
        if (node.Topology is not { } topology)
            return;
        var partition = HashSlot.PartitionOf(key, topology.Primaries.Length);
        response.Headers["Failover-Primary"] = Uri.EscapeDataString(topology.Primaries[partition.Value].Value);
        if (ScopedPosition(response.HttpContext.Request, node, partition) is { } position)
            response.Headers[RequestMiddleware.PositionHeader] = position;
    }

    /// <summary>Null unless the client asks for it: other clients expect every response to cover all partitions.</summary>
    public static string? ScopedPosition(HttpRequest request, INodeService node, PartitionId partition) =>
        request.Headers["Failover-Position-Scope"] == "partition" ? node.ReachedIn(partition) : null;

    /// <summary>From a client's network, an announced address may lead to another formation, now or later.</summary>
    /// <exception cref="ProblemException">The request names a formation, and it is not this one.</exception>
    public static void CheckFormation(HttpContext context, INodeService node)
    {
        if (!context.Request.Headers.TryGetValue(FormationHeader, out var expected))
            return;
        if (node.Topology is not { } topology || expected != NameOf(topology))
            throw new ProblemException(
                new Problem(421, "other-formation", $"{node.Self} is not a member of the formation {expected}")
            );
        context.Response.Headers[FormationHeader] = expected;
    }

    private static RoutesDocument Get(INodeService node)
    {
        // Its routes may be outdated. Clients ask the next node.
        if (node.IsIsolated)
            throw new ProblemException(Problem.Isolated(node.Self));
        var topology = node.Topology
            ?? throw new ProblemException(
                Problem.Of(new RequestError(RefusalReason.NoPrimary, $"{node.Self} has not joined a formation yet"))
            );
        var led = Enumerable.Range(0, topology.Primaries.Length).ToLookup(partition => topology.Primaries[partition]);
        return new(
            NameOf(topology),
            topology.Primaries.Length,
            [
                .. from info in topology.Live
                where info.Http.Length > 0 && led.Contains(info.Node)
                select new RouteDocument(info.Node.Value, info.Http, [.. led[info.Node]]),
            ]
        );
    }

    private static string NameOf(Topology topology) => $"{topology.Formation.Value}";
}
