namespace Failover.Node.Http;

/// <summary>Operators' commands.</summary>
internal static class OperationEndpoints
{
    public static void MapOperations(this IEndpointRouteBuilder api)
    {
        var operations = api.MapGroup("").AsCommands().ProducesProblem(404).ProducesProblem(409);
        operations.MapPost("/switchover", Switchover).Accepts<SwitchoverRequest>("application/json");
        operations.MapPost("/failover", ForceFailover).Accepts<FailoverRequest>("application/json");
        operations.MapPost("/bootstrap", (HttpRequest request) => Ask(request, new Operation.Bootstrap()));
        operations.MapPost("/rebalance", (HttpRequest request) => Ask(request, new Operation.Rebalance()));
        operations.MapPost("/upgrade", (HttpRequest request) => Ask(request, new Operation.Upgrade()));
        operations.MapPost("/restore", (HttpRequest request, long? highestVersion) =>
            Ask(request, new Operation.Restore(highestVersion ?? 0))
        );
        operations.MapPost("/pause", (HttpRequest request) => Ask(request, new Operation.SetPaused(true)));
        operations.MapPost("/resume", (HttpRequest request) => Ask(request, new Operation.SetPaused(false)));
        operations.MapPost("/reinit/{node}", (HttpRequest request, string node) =>
            Ask(request, new Operation.Reinit(Node(node)))
        );
        const string maintenance = "/maintenance/{node}";
        operations.MapPost(maintenance, (HttpRequest request, string node) =>
            Ask(request, new Operation.SetMaintenance(Node(node), true))
        );
        operations.MapDelete(maintenance, (HttpRequest request, string node) =>
            Ask(request, new Operation.SetMaintenance(Node(node), false))
        );
        const string voter = "/voters/{node}";
        operations.MapPut(voter, (HttpRequest request, string node) =>
            Ask(request, new Operation.SetVoter(Node(node), true))
        );
        operations.MapDelete(voter, (HttpRequest request, string node) =>
            Ask(request, new Operation.SetVoter(Node(node), false))
        );
    }

    private static async Task<OperationAnswer> Switchover(HttpRequest request, INodeService node, string? from)
    {
        var (to, partition) = await RequestBody.Read(request, Documents.Default.SwitchoverRequest) ?? new();
        var switchover = new Operation.Switchover(Partition(partition), to is null ? null : Node(to));
        if (from is not null)
            CheckPrimary(Node(from), switchover, node.Current);
        return await Ask(request, switchover);
    }

    /// <summary>The primary can still change after this check. A named target keeps the switchover from reverting that change.</summary>
    private static void CheckPrimary(NodeId expected, Operation.Switchover switchover, NodeSnapshot now)
    {
        if (switchover.To is null)
            throw new ProblemException(Problem.BadRequest("bad-node", "a switchover with from also needs to"));
        var partition = switchover.Partition ?? new(0);
        var primary = now.Partitions.FirstOrDefault(view => view.Partition == partition)?.Primary;
        if (primary != expected)
            throw new ProblemException(
                new Problem(
                    409,
                    "conflict",
                    $"the primary of partition {partition} is {primary?.Value ?? "unknown"}, not {expected}"
                )
            );
    }

    private static async Task<OperationAnswer> ForceFailover(HttpRequest request)
    {
        var (acceptLoss, partition) = await RequestBody.Read(request, Documents.Default.FailoverRequest) ?? new();
        return await Ask(request, new Operation.ForceFailover(Partition(partition), acceptLoss));
    }

    public static async Task<OperationAnswer> Ask(this HttpRequest request, Operation operation)
    {
        var (services, aborted) = (request.HttpContext.RequestServices, request.HttpContext.RequestAborted);
        var settings = services.GetRequiredService<NodeSettings>();
        var admin = services.GetRequiredService<INodeService>().Admin;
        var timeout = RequestHeaders.Timeout(request, settings.Http.RequestTimeout);
        var done = (
            await admin.Operate(operation with { By = AccessGuard.Caller(request.HttpContext) }, timeout, aborted)
        ).OrProblem();
        return new OperationAnswer(done.Version, done.Epoch.Value, done.Primary?.Value, done.Message);
    }

    private static NodeId Node(string name) =>
        name.Length > 0
            ? new NodeId(name)
            : throw new ProblemException(Problem.BadRequest("bad-node", "the node name is empty"));

    private static PartitionId? Partition(int? number) =>
        number switch
        {
            null => null,
            >= 0 => new PartitionId(number.Value),
            _ => throw new ProblemException(Problem.BadRequest("bad-partition", "partition numbers start at 0")),
        };
}
