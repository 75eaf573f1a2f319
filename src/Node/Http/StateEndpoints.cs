using System.Buffers;
using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Node.Http;

/// <summary>The whole map: <c>/state</c>.</summary>
internal static class StateEndpoints
{
    /// <summary>Marks a response read from a replica, which may lag behind the primary.</summary>
    public const string StaleHeader = "Failover-Stale";

    private const int FlushEvery = 32 * 1024;

    public static void MapState(this IEndpointRouteBuilder api)
    {
        api.MapGet("/state", Get).CountAs("state").Produces<Dictionary<string, JsonElement>>();
        api.MapPatch("/state", Patch)
            .CountAs("update")
            .Accepts<Dictionary<string, JsonElement>>("application/json")
            .ProducesProblem(400)
            .ProducesProblem(507);
    }

    /// <summary>The replica to read, and how long to wait for it. Marks the response as stale unless that is the primary.</summary>
    public static (string Replica, TimeSpan Timeout) Source(
        HttpContext context,
        string? replica,
        NodeSettings settings,
        INodeService node
    )
    {
        if (replica is null or "" or "primary")
            return ("primary", RequestHeaders.PrimaryTimeout(context.Request, settings, node));
        context.Response.Headers[StaleHeader] = "true";
        return (replica, RequestHeaders.Timeout(context.Request, settings.Http.RequestTimeout));
    }

    /// <summary>The map with its keys in ordinal order, so that replicas with the same data return the same bytes.</summary>
    private static Task Get(
        HttpContext context,
        string? replica,
        NodeSettings settings,
        INodeService node,
        LargeResponses responses
    )
    {
        var source = Source(context, replica, settings, node);
        context.Response.ContentType = "application/json; charset=utf-8";
        return responses.SendAll(
            context,
            node,
            source,
            maps => new(maps, LineFormat.Member),
            lines => WriteMembers(context, lines)
        );
    }

    /// <summary>Joins objects of one member each into one object.</summary>
    private static async Task WriteMembers(HttpContext context, IEnumerable<ExportLine> lines)
    {
        var body = context.Response.BodyWriter;
        var (isFirst, isContinued) = (true, false);
        body.Write("{"u8);
        foreach (var line in lines)
        {
            if (!isFirst && !isContinued)
                body.Write(","u8);
            body.Write(line.Json.Span[(isContinued ? 0 : 1)..^(line.Continues ? 0 : 1)]);
            (isFirst, isContinued) = (false, line.Continues);
            if (body.UnflushedBytes >= FlushEvery)
                await body.FlushAsync(context.RequestAborted);
        }

        body.Write("}"u8);
    }

    private static async Task<UpdateDone> Patch(HttpContext context, NodeSettings settings, INodeService node)
    {
        RequestHeaders.RefuseConditions(context.Request);
        var stamp = RequestHeaders.Stamp(context.Request);
        var timeout = RequestHeaders.PrimaryTimeout(context.Request, settings, node);
        var update = await RequestBody.Read(context.Request, settings.Http, ParseUpdate);
        WriteLimits.CheckRole(update, context);
        ClientRoutes.DescribeKey(context.Response, node, update.Entries[0].Key);
        var (result, epoch) = (await node.Write(update, stamp, timeout, context.RequestAborted)).OrProblem();
        var updated = (CommandResult.Updated)result;
        return new UpdateDone(updated.Version, epoch.Value, updated.Count);
    }

    private static Command.Update ParseUpdate(ReadOnlySequence<byte> json, HttpSettings limits)
    {
        var reader = new Utf8JsonReader(json);
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            throw RequestBody.Invalid("the body must be an object: {\"key\": value, …}");
        var entries = ImmutableArray.CreateBuilder<KeyValuePair<Bytes, Bytes>>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var key = reader.GetString()!;
            KeyPath.Check(key, limits.KeyBytes);
            if (!seen.Add(key))
                throw WriteLimits.Duplicate(key);
            limits.CheckCount(entries.Count + 1);
            reader.Read();
            entries.Add(new(key, RequestBody.CompactValue(ref reader, json, limits.ValueBytes, key)));
        }

        reader.Read();
        return entries.Count > 0
            ? new Command.Update(entries.DrainToImmutable())
            : throw Bad("empty-update", "the update has no entries");
    }

    private static ProblemException Bad(string reason, string detail) => new(Problem.BadRequest(reason, detail));
}
