using System.Buffers;
using System.Text.Json;
using Failover.Node.Routing;

namespace Failover.Node.Http;

/// <summary>The whole map for a backup, a document a line as <c>GET</c> of the key gives it: <c>/state/export</c>.</summary>
internal static class ExportEndpoint
{
    private const int FlushEvery = 32 * 1024;

    public static void MapExport(this IEndpointRouteBuilder api) =>
        api.MapGet("/state/export", Get)
            .CountAs("state")
            .Produces<KeyValue>(contentType: "application/x-ndjson")
            .ProducesProblem(503);

    /// <summary>One moment of each partition, keys in ordinal order. Clients read it line by line, however large it is.</summary>
    /// <param name="linked">Adds <see cref="BackupLinks"/>, which the import of older releases rejects.</param>
    private static async Task Get(HttpContext context, bool? linked, NodeSettings settings, INodeService node)
    {
        var timeout = RequestHeaders.Timeout(context.Request, settings.Http.RequestTimeout);
        var map = (await node.ReadAll("primary", timeout, context.RequestAborted)).OrProblem();

        context.Response.ContentType = "application/x-ndjson; charset=utf-8";
        var body = context.Response.BodyWriter;
        await using var writer = new Utf8JsonWriter(body, Documents.Writing);
        var pending = 0L;
        var entries = map.OrderBy(entry => entry.Key).ToArray();
        var rests = new Dictionary<int, string>();
        foreach (var group in BackupLinks.Groups)
            rests.TryAdd(
                Array.FindLastIndex(
                    entries,
                    e => !BackupLinks.IsIn(group, e.Key.ToString(), e.Value.Ttl != TimeSpan.Zero)
                ),
                group
            );
        foreach (var (index, (key, value)) in entries.Index())
        {
            writer.WriteStartObject();
            writer.WriteString("key", key.ToString());
            writer.WritePropertyName("value");
            writer.WriteRawValue(value.Json.Span, skipInputValidation: true);
            writer.WriteNumber("version", value.Version);
            if (value.Ttl != TimeSpan.Zero)
                writer.WriteNumber("ttl", value.Ttl.TotalSeconds);
            if (linked is true && index + 1 < entries.Length)
            {
                if (index == 0)
                    writer.WriteBoolean("first", true);
                writer.WriteNumber("next", BackupLinks.To(entries[index + 1].Key.ToString()));
                if (rests.TryGetValue(index, out var rest))
                    writer.WriteString("rest", rest);
            }

            writer.WriteEndObject();
            pending += writer.BytesCommitted + writer.BytesPending;
            writer.Flush();
            writer.Reset();
            body.Write("\n"u8);
            if (pending < FlushEvery)
                continue;
            pending = 0;
            await body.FlushAsync(context.RequestAborted);
        }

        await body.FlushAsync(context.RequestAborted);
    }
}
