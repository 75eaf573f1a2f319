using System.Diagnostics;
using Failover.Node.Membership;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Primitives;

namespace Failover.Node.Http;

/// <summary>Health and role checks for load balancers. The status code is the result, and the body explains it. They need no token.</summary>
internal static class RoleEndpoints
{
    /// <summary>A health check with this tag makes the node <c>degraded</c> when it fails, and leaves it in service.</summary>
    public const string AdvisoryTag = "failover-advisory";

    private static readonly string[] Methods = ["GET", "HEAD", "OPTIONS"];

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public static void MapRoles(this IEndpointRouteBuilder api)
    {
        var checks = api.MapGroup("").CountAs("check").AllowAnonymous().ProducesProblem(503);
        checks.AddEndpointFilter(StatusAlone);
        checks.MapMethods("/health", Methods, Health).Produces<NodeHealth>();
        checks.MapMethods("/kv-store/v1/health", Methods, StoreHealth).Produces<StoreHealth>();
        checks.MapMethods("/liveness", Methods, Liveness).Produces<ProcessDocument>();
        checks.MapMethods("/readiness", Methods, Readiness).Produces<ProcessDocument>();
        foreach (var path in (string[])["/primary", "/leader"])
            checks.MapMethods(path, Methods, Primary).Produces<RoleDocument>();
        checks.MapMethods("/read-write", Methods, ReadWrite).Produces<RoleDocument>();
        foreach (var path in (string[])["/standby", "/replica"])
            checks.MapMethods(path, Methods, Standby).Produces<RoleDocument>();
        checks.MapMethods("/read-only", Methods, ReadOnly).Produces<RoleDocument>();
        checks.MapMethods("/sync", Methods, Sync).Produces<RoleDocument>();
    }

    /// <summary>As in Patroni, OPTIONS returns the status without a body. The server already does that for HEAD.</summary>
    private static async ValueTask<object?> StatusAlone(
        EndpointFilterInvocationContext call,
        EndpointFilterDelegate next
    )
    {
        var result = await next(call);
        if (!HttpMethods.IsOptions(call.HttpContext.Request.Method) || result is not IStatusCodeHttpResult status)
            return result;
        call.HttpContext.Response.Headers.Allow = string.Join(", ", Methods);
        return TypedResults.StatusCode(status.StatusCode!.Value);
    }

    /// <summary>With <c>?local=true</c> outages are ignored: a readiness probe must not remove all nodes because of one partition.</summary>
    private static async Task<IResult> Health(INodeService node, HttpContext context, bool? local)
    {
        var (now, self) = (local is true ? node.Current with { Outages = [] } : node.Current, node.Self.Value);
        IReadOnlyList<string> reasons =
        [
            .. Views.Unhealthy(now),
            .. context.RequestServices.GetService<DirectoryWatch>()?.Problem is { } disk ? new[] { disk } : [],
            .. await OfTheProgram(context, "failover"),
        ];
        IReadOnlyList<string> degraded =
        [
            .. Views.Degraded(now),
            .. RoleChecks.Of(now, node.Self, default).ApplicationProblem is { } application
                ? new[] { application }
                : [],
            .. await OfTheProgram(context, AdvisoryTag),
        ];
        var alarms = Views.NullIfEmpty(now.Alarms);
        if (reasons is [])
        {
            var status = degraded is [] ? "healthy" : "degraded";
            return TypedResults.Ok(
                new NodeHealth(status, self, now.Formation?.ToString(), now.Version, degraded, alarms)
            );
        }

        reasons = [.. reasons, .. degraded];
        var problem = new Problem(503, "unhealthy", string.Join("; ", reasons))
        {
            Members = { ["node"] = self, ["reasons"] = reasons.ToArray() },
        };
        if (alarms is not null)
            problem.Members["alarms"] = alarms.ToArray();
        return problem;
    }

    /// <summary>The failures of the program's own health checks that have this tag.</summary>
    private static async Task<IEnumerable<string>> OfTheProgram(HttpContext context, string tag) =>
        context.RequestServices.GetService<HealthCheckService>() is { } checks
            ? (await checks.CheckHealthAsync(check => check.Tags.Contains(tag), context.RequestAborted))
                .Entries.Where(check => check.Value.Status != HealthStatus.Healthy)
                .Select(check => check.Value.Description ?? check.Key)
            : [];

    private static JsonHttpResult<StoreHealth> StoreHealth(
        HttpResponse response,
        INodeService node,
        NodeSettings settings
    )
    {
        var health = Views.Store(node.Current, node.Self, settings.Http.RequestTimeout);
        var isUnhealthy = health.Status == "unhealthy";
        response.Headers.RetryAfter = isUnhealthy ? "1" : default(StringValues);
        return TypedResults.Json(health, Documents.Default.StoreHealth, statusCode: isUnhealthy ? 503 : 200);
    }

    /// <summary>Whether the node's event loops respond and its data directory exists. If not, only a restart helps.</summary>
    private static async Task<IResult> Liveness(INodeService node, IServiceProvider services)
    {
        var problem = services.GetService<DirectoryWatch>() is { IsGone: true } disk ? disk.Problem : null;
        if (problem is null && services.GetService<NodeSystem>() is { Actors: var system })
            problem = await LoopLivenessCheck.Missing(system);
        return problem is null
            ? TypedResults.Ok(Process("alive", node))
            : new Problem(503, "hung", problem) { Members = { ["node"] = node.Self.Value } };
    }

    /// <summary>Whether a request routed through this node would be answered now: for one partition, or for all of them.</summary>
    private static IResult Readiness(INodeService node, uint? partition)
    {
        var partitions = node
            .Current.Partitions.Where(p => partition is null || p.Partition.Value == partition)
            .ToList();
        var waiting = partitions.Where(p => !p.Answers).Select(p => p.Partition).ToList();
        if (partitions.Count > 0 && waiting.Count == 0)
            return TypedResults.Ok(Process("ready", node));
        var detail =
            partitions.Count == 0
                ? "no partition is known yet"
                : $"no serving primary is known for {HealthMessages.Partitions(waiting)}";
        return new Problem(503, "not-ready", detail) { Members = { ["node"] = node.Self.Value } };
    }

    /// <summary>
    /// A busy machine may renew a lease a few milliseconds late without losing the role. So the check waits until the lease is renewed or
    /// the role is lost, for at most one lease duration. It never passes without a lease.
    /// </summary>
    private static async Task<IResult> Primary(
        INodeService node,
        NodeSettings settings,
        uint? partition,
        string? lease,
        CancellationToken cancellation
    )
    {
        if (lease is not null)
            partition = (uint)HashSlot.OfLease(lease, Math.Max(1, node.Current.Partitions.Length)).Value;
        var asked = new PartitionId((int)(partition ?? 0));
        if (lease is not null && node.Current is var now && now.Leases.CannotHold(node.Self, lease))
        {
            var role = RoleChecks.Of(now, node.Self, asked).Describe(asked);
            return NotIn("primary", role, $"{node.Self} has not registered the lease {lease}");
        }

        var startedAt = Stopwatch.GetTimestamp();
        while (
            RoleChecks.Of(node.Current, node.Self, asked) is { IsPrimary: false, KeepsTerm: true }
            && node.Sites?.Describe().Following is null
            && Stopwatch.GetElapsedTime(startedAt) < settings.Lease.Duration
        )
            await Task.Delay(PollInterval, cancellation);
        return Role(node, partition, "primary", check => lease is null ? check.AcceptsWrites : check.IsPrimary);
    }

    /// <summary>Also passes while the application serves without this node's lease, in the failsafe mode. So it is no lock.</summary>
    private static async Task<IResult> ReadWrite(
        INodeService node,
        NodeSettings settings,
        uint? partition,
        string? lease,
        CancellationToken cancellation
    ) =>
        (partition ?? 0, lease) is (0, null)
        && RoleChecks.Of(node.Current, node.Self, default) is { Application.Serving: true } check
            ? TypedResults.Ok(check.Describe(default))
            : await Primary(node, settings, partition, lease, cancellation);

    private static IResult Standby(INodeService node, uint? partition, uint? lag) =>
        Role(node, partition, "standby", check => check.ServesReads(lag));

    private static IResult ReadOnly(
        INodeService node,
        ReadinessCheck readiness,
        uint? partition,
        uint? lag,
        bool? all
    ) =>
        all is not true ? Role(node, partition, "readable", check => check.AcceptsWrites || check.ServesReads(lag))
        : readiness.IsReady(node.Current, node.Self) ? TypedResults.Ok(Process("ready", node))
        : new Problem(503, "not-readable", $"the replicas of {node.Self} are not in sync")
        {
            Members = { ["node"] = node.Self.Value },
        };

    private static IResult Sync(INodeService node, uint? partition) =>
        Role(node, partition, "sync", check => check.ServesReads(lag: null));

    private static IResult Role(INodeService node, uint? partition, string wanted, Func<RoleChecks, bool> holds)
    {
        var asked = new PartitionId((int)(partition ?? 0));
        var check = RoleChecks.Of(node.Current, node.Self, asked);
        var role = check.Describe(asked);
        if (holds(check))
            return TypedResults.Ok(role);
        var place = role.InSync ? "in sync" : "not in sync";
        var serving = role.Serving ? "serving" : "not serving";
        return NotIn(
            wanted,
            role,
            $"{role.Node} is {role.Role} of partition {role.Partition}, {place}; the partition is {serving}"
                + (check.ApplicationProblem is { } problem ? $"; {problem}" : "")
        );
    }

    private static Problem NotIn(string wanted, RoleDocument role, string detail) =>
        new(503, $"not-{wanted}", detail)
        {
            Members = new()
            {
                ["node"] = role.Node,
                ["role"] = role.Role,
                ["lag"] = role.Lag,
            },
        };

    private static ProcessDocument Process(string status, INodeService node) => new(status, node.Self.Value);
}
