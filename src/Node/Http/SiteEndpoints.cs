using Failover.Core.Replication;
using Failover.Node.Routing;
using Failover.Node.Sites;

namespace Failover.Node.Http;

/// <summary>The endpoints for the other site, and for operators' site commands.</summary>
internal static class SiteEndpoints
{
    /// <summary>Larger than any duration that the settings allow.</summary>
    private const double MaxSeconds = 7_200;

    /// <summary>How often to poll for new entries. It is the other site's minimum lag, and polling puts no load on the log.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public static void MapSites(this IEndpointRouteBuilder api)
    {
        var site = api.MapGroup("/site").CountAs("site").ProducesProblem(404).ProducesProblem(409);
        site.MapGet("", (INodeService node) =>
                TypedResults.Json(Sites(node).Describe(), SiteDocuments.Default.SiteDocument)
            )
            .Produces<SiteDocument>();
        site.MapPost("/grant", Grant).Accepts<GrantRequest>("application/json").Produces<SiteDocument>();
        site.MapPost("/takeover", TakeOver).WithMetadata(new Audited());
        site.MapPost("/handover", HandOver).WithMetadata(new Audited()).Accepts<HandOverRequest>("application/json");
        var feed = site.MapGroup("").WithMetadata(RequiredRole.Admin);
        feed.MapGet("/log/{partition:int}", Log).Produces(200, contentType: "application/octet-stream");
        feed.MapGet("/snapshot/{partition:int}", Snapshot).Produces(200, contentType: "application/octet-stream");
    }

    private static SiteService Sites(INodeService node) =>
        node.Sites
        ?? throw new ProblemException(new Problem(404, "one-site", "no second site is configured: see failover.site"));

    private static async Task<IResult> Grant(HttpRequest request, INodeService node)
    {
        var asked = await RequestBody.Read(request, SiteDocuments.Default.GrantRequest)
            ?? throw new ProblemException(Problem.BadRequest("invalid-json", "the request body is missing"));
        if (asked is { TakeoverAfter: <= 0 or > MaxSeconds } or { StopsWithin: < 0 or > MaxSeconds })
            throw new ProblemException(
                Problem.BadRequest("invalid-json", "takeoverAfter and stopsWithin must be in seconds, up to two hours")
            );
        return TypedResults.Json(await Sites(node).Grant(asked), SiteDocuments.Default.SiteDocument);
    }

    private static async Task<OperationAnswer> TakeOver(
        HttpRequest request,
        INodeService node,
        NodeSettings settings,
        bool? force
    ) =>
        Answer(
            await Sites(node)
                .TakeOver(
                    force is true,
                    AccessGuard.Caller(request.HttpContext),
                    TimeoutOf(request, settings),
                    request.HttpContext.RequestAborted
                )
        );

    private static async Task<OperationAnswer> HandOver(HttpRequest request, INodeService node, NodeSettings settings)
    {
        var asked = await RequestBody.Read(request, SiteDocuments.Default.HandOverRequest);
        return Answer(
            await Sites(node)
                .HandOver(
                    asked?.To,
                    AccessGuard.Caller(request.HttpContext),
                    TimeoutOf(request, settings),
                    request.HttpContext.RequestAborted
                )
        );
    }

    private static TimeSpan TimeoutOf(HttpRequest request, NodeSettings settings) =>
        RequestHeaders.Timeout(request, settings.Http.RequestTimeout);

    private static OperationAnswer Answer(ServiceResult<OperationDone> answer)
    {
        var done = answer.OrProblem();
        return new OperationAnswer(done.Version, done.Epoch.Value, done.Primary?.Value, done.Message);
    }

    /// <summary>Streams the entries committed after a position, while the other site stays connected and this node is the primary.</summary>
    private static async Task Log(
        HttpContext context,
        INodeService node,
        int partition,
        string after,
        Guid? pair,
        int? partitions,
        int? level
    )
    {
        var (sites, id, aborted) = (Sites(node), new PartitionId(partition), context.RequestAborted);
        RefuseForeignNode(sites, pair, partitions, level);
        if (!LogPositions.TryParse(after, out var positions) || positions is not [var last])
            throw new ProblemException(Problem.BadRequest("bad-position", "after must be EPOCH:SEQUENCE"));
        var isStarted = false;
        while (await sites.Ask(id, token => new ReplicaInput.ReadLog(token, last)) is var outcome)
        {
            // A restore may begin while the stream is open.
            if (isStarted && sites.WhyNotCopy(partitions, level) is not null)
                return;
            if (outcome is not RequestOutcome.LogRead read)
            {
                if (isStarted)
                    return;
                throw new ProblemException(
                    outcome is RequestOutcome.LogDiverged
                        ? new Problem(410, "parted", $"the log does not continue after {last}: read the snapshot")
                        : NotPrimary(id)
                );
            }

            if (!isStarted)
            {
                context.Response.ContentType = "application/octet-stream";
                context.Response.Headers[LogStream.FormatHeader] = $"{LogStream.Format}";
            }

            isStarted = true;
            await context.Response.Body.WriteAsync(LogStream.Encode(new(read.Commit, read.Entries)), aborted);
            await context.Response.Body.FlushAsync(aborted);
            if (read.Entries is [.., var newest])
                last = newest.Position;
            // Entries that arrive during the wait share a frame, because each frame costs both sites as much as many entries.
            for (
                var left = LogStream.KeepAliveInterval;
                left > TimeSpan.Zero && read.Commit <= last.Sequence;
                left -= PollInterval
            )
            {
                await Task.Delay(PollInterval, aborted);
                if (sites.CommitOf(id) > last.Sequence)
                    break;
            }
        }
    }

    private static async Task Snapshot(
        HttpContext context,
        INodeService node,
        NodeSettings settings,
        int partition,
        Guid? pair,
        int? partitions,
        int? level
    )
    {
        var id = new PartitionId(partition);
        RefuseForeignNode(Sites(node), pair, partitions, level);
        if (
            await Sites(node).Ask(id, token => new ReplicaInput.ReadSnapshot(token))
            is not RequestOutcome.SnapshotRead { Snapshot: var snapshot }
        )
            throw new ProblemException(NotPrimary(id));
        var file = Path.Combine(settings.DataDirectory, $"outgoing-{Guid.NewGuid():N}");
        try
        {
            await Task.Run(() =>
                new SnapshotFile(default, 0, snapshot).Write(LocalDisk.Instance, file, context.RequestAborted)
            );
            context.Response.ContentType = "application/octet-stream";
            await context.Response.SendFileAsync(file, context.RequestAborted);
        }
        finally
        {
            snapshot.Entries.Unpin();
            File.Delete(file);
        }
    }

    /// <summary>An address may have been reassigned, and one pair of sites must not copy another pair's log.</summary>
    private static void RefuseForeignNode(SiteService sites, Guid? pair, int? partitions, int? level)
    {
        if (sites.WhyNotCopy(partitions, level) is { } reason)
            throw new ProblemException(new Problem(409, "conflict", reason));
        if (sites.Describe().Pair is { } ours && pair != ours)
            throw new ProblemException(
                new Problem(
                    409,
                    "other-pair",
                    $"this site belongs to the pair {ours}, but the requesting site belongs to {pair ?? Guid.Empty}"
                )
            );
    }

    private static Problem NotPrimary(PartitionId partition) =>
        new(503, "no-primary", $"this node is not the primary of partition {partition}: try another node");
}
