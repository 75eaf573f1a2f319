using Failover.Core.Membership;

namespace Failover.Node.Http;

/// <summary><c>GET /state/export</c>: the whole map as JSON lines. See docs/operate/backup.md.</summary>
internal static class ExportEndpoint
{
    public static void MapExport(this IEndpointRouteBuilder api) =>
        api.MapGet("/state/export", Get)
            .CountAs("state")
            .Produces<KeyValue>(contentType: "application/x-ndjson")
            .ProducesProblem(503);

    /// <summary>A snapshot of each partition, in key order.</summary>
    /// <param name="linked">Adds types, deadlines, links and checksums, and splits large values. The import of older releases rejects these.</param>
    private static Task Get(
        HttpContext context,
        bool? linked,
        string? replica,
        NodeSettings settings,
        INodeService node,
        LargeResponses responses
    )
    {
        var source = StateEndpoints.Source(context, replica, settings, node);
        var lastKeys = linked is true ? new Dictionary<string, Bytes>() : null;
        // The import of 0.4.0, to which the formation can still roll back, rejects a checksum.
        var hasChecksums = linked is true && node.Current.Level >= ProtocolLevel.SafeDefaults.Value;
        context.Response.ContentType = "application/x-ndjson; charset=utf-8";
        return responses.SendAll(context, node, source, Render, lines =>
            new ExportWriter(lastKeys, hasChecksums).Write(lines, context.Response.BodyWriter, context.RequestAborted)
        );

        ExportLines Render(StoredMap[] maps)
        {
            var lines = new ExportLines(maps, lastKeys is null ? LineFormat.Item : LineFormat.Backup);
            if (lastKeys is not null)
                lines.FindLastKeys(lastKeys);
            return lines;
        }
    }
}
