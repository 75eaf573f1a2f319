using Failover.Node.Routing;
using Microsoft.AspNetCore.WebUtilities;

namespace Failover.Node.Http;

/// <summary>An error response: an RFC 9457 problem document.</summary>
/// <param name="Reason">A stable, machine-readable code.</param>
/// <param name="Detail">One human-readable sentence; never a stack trace.</param>
internal sealed record Problem(int Status, string Reason, string Detail) : IResult, IStatusCodeHttpResult
{
    /// <summary>Further members of the document. <see cref="JsonMetadata"/> must know their types.</summary>
    public Dictionary<string, object?> Members { get; init; } = [];

    int? IStatusCodeHttpResult.StatusCode => Status;

    public static Problem BadRequest(string reason, string detail) => new(400, reason, detail);

    /// <param name="limit">The setting below <c>failover.limits</c>.</param>
    public static Problem TooLarge(string limit, long allowed, string what) =>
        new(413, "limit", $"{what} (failover.limits.{limit})")
        {
            Members = { ["limit"] = limit, ["allowed"] = allowed },
        };

    public static Problem Isolated(NodeId node) =>
        Of(
            new RequestError(RefusalReason.NoPrimary, $"{node} cannot reach a majority of the voters; try another node")
        );

    public static Problem Of(RequestError refusal) =>
        refusal.Reason switch
        {
            RefusalReason.NoPrimary => new(503, "no-primary", refusal.Detail),
            RefusalReason.NotEnoughReplicas => new(503, "not-enough-replicas", refusal.Detail),
            RefusalReason.Overloaded => new(503, "overloaded", refusal.Detail),
            RefusalReason.StandbySite => new(503, "standby-site", refusal.Detail)
            {
                Members = { ["active"] = refusal.Site },
            },
            RefusalReason.Full => new(507, "full", refusal.Detail),
            RefusalReason.UnknownNode => new(404, "unknown-node", refusal.Detail),
            RefusalReason.Unreachable => new(503, "unreachable", refusal.Detail),
            RefusalReason.SessionExpired => new(409, "session-expired", refusal.Detail),
            RefusalReason.RequestReused => new(409, "request-reused", refusal.Detail),
            RefusalReason.Conflict => new(409, "conflict", refusal.Detail),
            _ => new(500, "internal", refusal.Detail),
        };

    public Task ExecuteAsync(HttpContext httpContext)
    {
        if (Status == 503)
            httpContext.Response.Headers.RetryAfter = "1";
        return TypedResults
            .Problem(
                Detail,
                statusCode: Status,
                title: ReasonPhrases.GetReasonPhrase(Status),
                type: "about:blank",
                extensions: [new("reason", Reason), .. Members]
            )
            .ExecuteAsync(httpContext);
    }
}

/// <summary>Ends a request with a problem document.</summary>
internal sealed class ProblemException(Problem problem) : Exception(problem.Detail)
{
    public Problem Problem { get; } = problem;
}

internal static class Answers
{
    /// <exception cref="ProblemException">The result is an error.</exception>
    public static T OrProblem<T>(this ServiceResult<T> answer) =>
        answer.Refusal is { } refusal ? throw new ProblemException(Problem.Of(refusal)) : answer.Value!;
}
