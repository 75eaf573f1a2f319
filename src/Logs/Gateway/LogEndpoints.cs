using System.Threading.RateLimiting;
using Failover.Logs.Sources;
using Failover.Logs.Stores;
using Failover.Node;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Failover.Logs.Gateway;

/// <summary>The endpoints on every node that accept events and query the store.</summary>
internal static class LogEndpoints
{
    private const int MaxFound = 10_000;

    public static void MapLogs(this WebApplication app)
    {
        var logs = app.MapGuardedGroup("/api/logs").WithTags("Logs");
        logs.MapPost("", Post);
        logs.MapGet("", Find);
        logs.MapGet("/status", (StatusReport status, CancellationToken cancellation) => status.Make(cancellation));
    }

    /// <summary>Responds once the events are on disk.</summary>
    private static async Task<IResult> Post(
        HttpRequest request,
        LogSettings settings,
        ConcurrencyLimiter bytes,
        ISource source,
        SharedDirectory shared,
        CircuitBreakers circuits,
        LogMetrics metrics
    )
    {
        // A request of unknown length counts as the maximum size. A single request is always admitted.
        var length = Math.Min(request.ContentLength ?? settings.BodyBytes, settings.RequestBytes);
        using var place = bytes.AttemptAcquire((int)length);
        if (!place.IsAcquired)
            return Problem(429, "overloaded", "too much data is in flight; retry in a moment");
        var events = await EventReader.Read(request, TimeProvider.System.GetUtcNow());
        if (shared.Fault is { } unshared)
            return Problem(503, "source-unavailable", $"no events were accepted: {unshared.Reason}");
        try
        {
            if (events.Count > 0)
                await circuits.Source.Try(
                    async cancellation =>
                    {
                        await source.Append(events, cancellation);
                        return events.Count;
                    },
                    request.HttpContext.RequestAborted
                );
        }
        catch (SourceFullException full)
        {
            return Problem(429, "full", full.Message);
        }
        catch (EventTooLargeException large)
        {
            return Problem(413, "limit", large.Message);
        }
        catch (Exception away) when (away is not OperationCanceledException)
        {
            return Problem(503, "source-unavailable", $"the events may not have been stored; retry: {away.Message}");
        }

        metrics.Accepted(events.Count);
        return TypedResults.Json(
            new AcceptedDocument(events.Count, [.. events.Select(one => one.Id!)]),
            LogDocuments.Relaxed.AcceptedDocument,
            statusCode: StatusCodes.Status202Accepted
        );
    }

    private static async Task<IResult> Find(
        Store store,
        LogSettings settings,
        SharedDirectory shared,
        CancellationToken cancellation,
        string? level = null,
        string? source = null,
        DateTimeOffset? from = null,
        DateTimeOffset? to = null,
        long after = 0,
        int limit = 100
    )
    {
        // Other producers can fill a Kafka topic, and each node's own database would then show a different part of it.
        if (settings.Source == "kafka" && shared.Fault is { } unshared)
            return Problem(503, "store-unavailable", unshared.Reason);
        var query = new Query(level, source, from, to, after, Math.Clamp(limit, -MaxFound, MaxFound));
        try
        {
            var found = await store.Find(query, cancellation);
            return TypedResults.Json(new EventsDocument(found), LogDocuments.Relaxed.EventsDocument);
        }
        catch (Exception away) when (away is not OperationCanceledException)
        {
            return Problem(503, "store-unavailable", $"the store is not responding: {away.Message}");
        }
    }

    private static ProblemHttpResult Problem(int status, string reason, string detail) =>
        TypedResults.Problem(detail, statusCode: status, extensions: [new("reason", reason)]);
}
