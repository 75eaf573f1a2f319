using System.Buffers;
using System.Text;
using Failover.Core.Membership;

namespace Failover.Node.Http;

/// <summary><c>GET /state/export</c>: the whole map as JSON lines. See docs/operate/backup.md.</summary>
internal static class ExportEndpoint
{
    private const int FlushBytes = 32 << 10;
    private const string First = ",\"first\":true";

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
        return responses.SendAll(context, node, source, Render, lines => Write(context, lines, lastKeys, hasChecksums));

        ExportLines Render(StoredMap[] maps)
        {
            var lines = new ExportLines(maps, lastKeys is null ? LineFormat.Item : LineFormat.Backup);
            if (lastKeys is not null)
                lines.FindLastKeys(lastKeys);
            return lines;
        }
    }

    /// <param name="lastKeys">See <see cref="ExportLines.FindLastKeys"/>. Null writes no links.</param>
    private static async Task Write(
        HttpContext context,
        IEnumerable<ExportLine> lines,
        Dictionary<string, Bytes>? lastKeys,
        bool hasChecksums
    )
    {
        var body = context.Response.BodyWriter;
        var (count, previous, checksum) = (0L, default(ExportLine), 0u);
        foreach (var line in lines)
        {
            // An object stays open until the next key is known.
            if (count > 0 && !previous.Continues)
                Close(LinksOf(previous, line.Key, isFirst: count == 1, lastKeys));
            Append(line.Continues ? line.Json.Span : line.Json.Span[..^1]);
            (count, previous) = (count + 1, line);
            if (body.UnflushedBytes >= FlushBytes)
                await body.FlushAsync(context.RequestAborted);
        }

        if (count > 0)
            Close(count == 1 && hasChecksums ? First : "");
        await body.FlushAsync(context.RequestAborted);

        void Append(ReadOnlySpan<byte> json)
        {
            body.Write(json);
            if (hasChecksums)
                checksum = Checksum.Of(json, checksum);
        }

        void Close(string links)
        {
            Append(Encoding.UTF8.GetBytes(links));
            Encoding.UTF8.GetBytes(hasChecksums ? $"{BackupChecksum.End(checksum)}\n" : "}\n", body);
            checksum = 0;
        }
    }

    private static string LinksOf(ExportLine line, Bytes next, bool isFirst, Dictionary<string, Bytes>? lastKeys)
    {
        if (lastKeys is null)
            return "";
        var links = $"{(isFirst ? First : "")},\"next\":{BackupLinks.To($"{next}")}";
        foreach (var group in line.IsLastPart ? BackupLinks.Groups : [])
        {
            if (lastKeys.TryGetValue(group, out var last) && last == line.Key)
                return $"{links},\"rest\":\"{group}\"";
        }

        return links;
    }
}
