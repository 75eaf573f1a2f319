using System.Globalization;
using Failover.Node.Routing;
using Microsoft.Extensions.Primitives;

namespace Failover.Node.Http;

/// <summary>Parses the headers that control a request.</summary>
internal static class RequestHeaders
{
    private const int MaxClientLength = 128;
    private const string TimeoutHeader = "Failover-Timeout-Ms";

    /// <summary><c>Failover-Timeout-Ms</c> can shorten the timeout, but not extend it beyond <paramref name="max"/>.</summary>
    public static TimeSpan Timeout(HttpRequest request, TimeSpan max)
    {
        if (!request.Headers.TryGetValue(TimeoutHeader, out var text))
            return max;
        if (ParseNumber(text) is not { } milliseconds)
            throw Bad($"Failover-Timeout-Ms is '{text}'; send a whole number of milliseconds, 1 or more");
        return milliseconds < max.TotalMilliseconds ? TimeSpan.FromMilliseconds(milliseconds) : max;
    }

    /// <summary>Like <see cref="Timeout"/>, for a request that needs a primary.</summary>
    /// <exception cref="ProblemException">The node is isolated, and the client has not said how long it wants to wait.</exception>
    public static TimeSpan PrimaryTimeout(HttpRequest request, NodeSettings settings, INodeService node) =>
        node.IsIsolated && !request.Headers.ContainsKey(TimeoutHeader)
            ? throw new ProblemException(Problem.Isolated(node.Self))
            : Timeout(request, settings.Http.RequestTimeout);

    /// <summary>The client's session stamp; null if it sent none.</summary>
    public static ClientStamp? Stamp(HttpRequest request)
    {
        var hasClient = request.Headers.TryGetValue("Failover-Client", out var client);
        var hasRequest = request.Headers.TryGetValue("Failover-Request", out var number);
        if (!hasClient && !hasRequest)
            return null;
        if (hasClient != hasRequest)
            throw Bad("Failover-Client and Failover-Request must be sent together");
        if (client.ToString() is not { Length: > 0 and <= MaxClientLength } name)
            throw Bad($"Failover-Client must have 1 to {MaxClientLength} characters");
        if (ParseNumber(number) is not { } count)
            throw Bad(
                $"Failover-Request is '{number}'; send a whole number, 1 or more, that increases with each request"
            );
        if (!request.Headers.TryGetValue("Failover-Since", out var since))
            return new ClientStamp(name, count);
        if (!LogPositions.TryParse(since.ToString(), out var positions))
            throw Bad($"Failover-Since is '{since}'; send the Failover-Position value of an earlier response");
        return new ClientStamp(name, count, positions);
    }

    /// <summary>
    /// The version that the key must have for the write to happen: null for any, 0 for "absent" (<c>If-None-Match: *</c>).
    /// </summary>
    public static long? ExpectedVersion(HttpRequest request)
    {
        var match = request.Headers.IfMatch;
        var noneMatch = request.Headers.IfNoneMatch;
        if (match.Count > 0 && noneMatch.Count > 0)
            throw Precondition("If-Match and If-None-Match are mutually exclusive");
        if (noneMatch.Count > 0)
            return noneMatch == "*" ? 0 : throw Precondition("writes support only If-None-Match: *");
        if (match.Count == 0)
            return null;
        return ParseVersion(match)
            ?? throw Precondition(
                $"If-Match is '{match}'; send a single version as returned in the ETag, for example \"12\""
            );
    }

    /// <summary>A write that cannot check a condition must not ignore one.</summary>
    public static void RefuseConditions(HttpRequest request)
    {
        if (request.Headers.IfMatch.Count > 0 || request.Headers.IfNoneMatch.Count > 0)
            throw Precondition("only PUT and DELETE of a key support If-Match and If-None-Match");
    }

    /// <summary>The version in a single strong entity tag, with or without its quotes; null when it is anything else.</summary>
    public static long? ParseVersion(StringValues tag)
    {
        var text = tag.ToString().AsSpan().Trim();
        if (text is ['"', .., '"'])
            text = text[1..^1];
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;
    }

    private static long? ParseNumber(StringValues text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? number
            : null;

    private static ProblemException Bad(string detail) => new(Problem.BadRequest("bad-header", detail));

    private static ProblemException Precondition(string detail) => new(Problem.BadRequest("bad-precondition", detail));
}
