using System.Diagnostics;
using Failover.Node.Metrics;
using Failover.Node.Routing;

namespace Failover.Node.Http;

/// <summary>Checks access, sets common headers and formats errors for every request to the node.</summary>
/// <remarks>The host application's own endpoints are not affected.</remarks>
internal sealed partial class RequestMiddleware(
    RequestDelegate next,
    NodeSettings settings,
    INodeService node,
    AccessGuard guard,
    RequestMetrics metrics,
    EndpointDataSource endpoints,
    InterfacePath path,
    ILogger<RequestMiddleware> log
)
{
    public const string PositionHeader = "Failover-Position";

    /// <summary>The status that proxies log when the client has disconnected. No client receives it.</summary>
    private const int ClientClosedRequest = 499;

    private readonly string _name = Uri.EscapeDataString(node.Self.Value);
    private bool? _isEmbedded;

    public async Task Invoke(HttpContext context)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var endpoint = context.GetEndpoint();
        var isOurs = endpoint?.Metadata.GetMetadata<NodeEndpoint>() is not null;
        // The endpoints that routing creates for a wrong method or media type have no metadata.
        if (!isOurs && (endpoint is { Metadata.Count: > 0 } || IsElsewhere(context.Request.Path)))
        {
            await next(context);
            return;
        }

        var counted = endpoint?.Metadata.GetMetadata<CountedAs>();
        using var span = counted is null ? null : NodeTraces.StartHttp(counted.Operation, context.Request);
        var headers = context.Response.Headers;
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers["Failover-Node"] = _name;
        headers[PositionHeader] = ClientRoutes.ScopedPosition(context.Request, node, new PartitionId(0))
            ?? node.Reached;
        // A TCP load balancer can choose another node only for a new connection.
        if (node.IsIsolated && HttpProtocol.IsHttp11(context.Request.Protocol))
            headers.Connection = "close";
        try
        {
            ClientRoutes.CheckFormation(context, node);
            // Revoking the token aborts a running watch or export.
            using var revocation = guard
                .Admit(context, endpoint)
                .Revoked.UnsafeRegister(static state => ((HttpContext)state!).Abort(), context);
            await next(context);
            if (!context.Response.HasStarted && Explain(context) is { } problem)
                await problem.ExecuteAsync(context);
        }
        catch (Exception error)
        {
            await Answer(context, error);
        }

        NodeTraces.EndHttp(span, context.Response.StatusCode);
        if (counted is not null)
            metrics.Answered(counted.Operation, context.Response.StatusCode, startedAt);
        if (endpoint?.Metadata.GetMetadata<Audited>() is not null && context.Features.Get<Credential>() is not null)
        {
            var (caller, target) = (AccessGuard.Caller(context), KeyPath.TargetOf(context));
            LogCommand(caller, context.Request.Method, target, context.Response.StatusCode);
        }
    }

    /// <summary>Whether an unmatched path belongs to the host application.</summary>
    private bool IsElsewhere(PathString address) =>
        path.Value.Length > 0 ? !address.StartsWithSegments(path.Value) : IsEmbedded;

    /// <summary>The host application has its own endpoints.</summary>
    private bool IsEmbedded =>
        _isEmbedded ??= endpoints.Endpoints.Any(e => e.Metadata.GetMetadata<NodeEndpoint>() is null);

    /// <summary>ASP.NET Core returns only a status code if it cannot route or bind a request.</summary>
    private static Problem? Explain(HttpContext context) =>
        context.Response.StatusCode switch
        {
            400 => new(400, "bad-query", $"{context.Request.QueryString} has a value that is not a number"),
            404 => new(404, "no-such-route", $"no route matches {context.Request.Path}"),
            405 => new(405, "method", $"{context.Request.Method} is not allowed at {context.Request.Path}"),
            415 => new(415, "media-type", $"the body is {context.Request.ContentType}; send application/json"),
            _ => null,
        };

    private async Task Answer(HttpContext context, Exception error)
    {
        if (context.RequestAborted.IsCancellationRequested)
            context.Response.StatusCode = ClientClosedRequest;
        else if (context.Response.HasStarted)
            context.Abort(); // Part of the response is sent, so only an abort can signal the error.
        else
            await ProblemOf(context, error).ExecuteAsync(context);
    }

    private Problem ProblemOf(HttpContext context, Exception error)
    {
        switch (error)
        {
            case ProblemException refused:
                return refused.Problem;
            case BadHttpRequestException { StatusCode: 413 }:
                var limit = context.GetEndpoint()?.Metadata.GetMetadata<NodeEndpoint>()?.MaxRequestBodySize
                    ?? settings.Http.BodyBytes;
                return Problem.TooLarge("body", limit, $"the body is larger than {limit} bytes");
            case BadHttpRequestException bad:
                return new Problem(bad.StatusCode, "bad-request", bad.Message);
            case OperationCanceledException:
                return Problem.Of(new RequestError(RefusalReason.NoPrimary, "the request timed out"));
            default:
                var reference = Guid.NewGuid().ToString("N")[..8];
                LogUnhandled(reference, context.Request.Method, KeyPath.TargetOf(context), error);
                return new Problem(500, "internal", $"internal error; search the node's log for {reference}")
                {
                    Members = { ["reference"] = reference },
                };
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Request failed [{Reference}] {Method} {Path}")]
    private partial void LogUnhandled(string reference, string method, string path, Exception error);

    [LoggerMessage(2, LogLevel.Information, "{Caller} sent {Method} {Path}: {Status}")]
    private partial void LogCommand(string caller, string method, string path, int status);
}
