using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Failover.Core.Store;

namespace Failover.Node.Http;

/// <summary>One key: <c>/kv-store/v1/kv/{key}</c>. The hot path.</summary>
internal static class KeyEndpoints
{
    /// <summary>Larger values are written to the response in pieces.</summary>
    private const int LargeValue = 16 * 1024;

    /// <summary>95 years.</summary>
    private const double MaxTtl = 3e9;

    public static void MapKeys(this IEndpointRouteBuilder api)
    {
        const string path = KeyPath.Prefix + "{key}";
        api.MapMethods(path, ["GET", "HEAD"], Get).CountAs("get").Produces<KeyValue>().ProducesProblem(404);
        api.MapPut(path, Put)
            .CountAs("put")
            .Accepts<NewValue>("application/json")
            .Produces<KeyWritten>()
            .Produces<KeyWritten>(201)
            .ProducesProblem(412)
            .ProducesProblem(507);
        api.MapPost(path, Add)
            .CountAs("add")
            .Accepts<NewAmount>("application/json")
            .Produces<KeySum>()
            .ProducesProblem(400)
            .ProducesProblem(507);
        api.MapDelete(path, Delete).CountAs("delete").Produces(204).ProducesProblem(404);
    }

    private static async Task Get(HttpContext context, string key, NodeSettings settings, INodeService node)
    {
        key = KeyOf(context, node);
        var (request, response) = (context.Request, context.Response);
        var isStale = IsStale(request);
        var timeout = isStale
            ? RequestHeaders.Timeout(request, settings.Http.RequestTimeout)
            : RequestHeaders.PrimaryTimeout(request, settings, node);
        if (isStale)
            response.Headers[StateEndpoints.StaleHeader] = "true";
        var (found, large) = (await node.Find(key, isStale, timeout, context.RequestAborted)).OrProblem();
        if (large is not null)
        {
            await GetLarge(context, large);
            return;
        }

        if (found is not { } stored)
        {
            KeyPath.Check(key, settings.Http.KeyBytes);
            await Missing(key).ExecuteAsync(context);
            return;
        }

        if (IsNotModified(context, stored.Version))
            return;
        double? ttl = stored.Ttl == TimeSpan.Zero ? null : stored.Ttl.TotalSeconds;
        var document = new KeyValue(key, stored.Json.Memory, stored.Version, ttl);
        if (stored.Json.Length > LargeValue)
            await response.WriteAsJsonAsync(
                document,
                Documents.Relaxed.KeyValue,
                cancellationToken: context.RequestAborted
            );
        else
            await Write(response, document, Documents.Relaxed.KeyValue);
    }

    /// <param name="single">A map with one key, whose value is a large collection.</param>
    private static Task GetLarge(HttpContext context, StoredMap single)
    {
        var item = single.LiveItems.Single();
        if (IsNotModified(context, item.Version))
            return Task.CompletedTask;
        context.Response.ContentType = "application/json; charset=utf-8";
        return context.RequestServices.GetRequiredService<LargeResponses>().SendOne(context, single, WriteAll);

        async Task WriteAll(IEnumerable<ExportLine> pieces)
        {
            foreach (var piece in pieces)
                await context.Response.BodyWriter.WriteAsync(piece.Json, context.RequestAborted);
        }
    }

    /// <summary>Sets the caching headers, and the status 304 if the client has this version.</summary>
    private static bool IsNotModified(HttpContext context, long version)
    {
        context.Response.Headers.ETag = $"\"{version}\"";
        context.Response.Headers.CacheControl = "no-cache";
        if (RequestHeaders.ParseVersion(context.Request.Headers.IfNoneMatch) != version)
            return false;
        context.Response.StatusCode = 304;
        return true;
    }

    private static async Task Put(HttpContext context, string key, NodeSettings settings, INodeService node)
    {
        var (request, response, http) = (context.Request, context.Response, settings.Http);
        key = KeyOf(context, node);
        var stamp = RequestHeaders.Stamp(request);
        var expected = RequestHeaders.ExpectedVersion(request);
        var timeout = RequestHeaders.PrimaryTimeout(request, settings, node);
        await KeyPath.CheckUnlessStored(key, http.KeyBytes, node, timeout, context.RequestAborted);
        var (value, ttl) = await RequestBody.Read(request, (key, http.ValueBytes), static (json, s) =>
            ParseValue(json, s.key, s.ValueBytes)
        );

        var command = new Command.Put(key, value, expected, ttl);
        WriteLimits.CheckRole(command, context);
        var (result, epoch) = (await node.Write(command, stamp, timeout, context.RequestAborted)).OrProblem();
        if (result is not CommandResult.Stored stored)
        {
            await Refuse(context, key, result);
            return;
        }
        response.StatusCode = stored.Created ? 201 : 200;
        response.Headers.ETag = $"\"{stored.Version}\"";
        await Write(response, new KeyWritten(key, stored.Version, epoch.Value), Documents.Relaxed.KeyWritten);
    }

    /// <summary>Increments a number atomically.</summary>
    private static async Task<KeySum> Add(HttpContext context, string key, NodeSettings settings, INodeService node)
    {
        key = KeyOf(context, node);
        RequestHeaders.RefuseConditions(context.Request);
        var stamp = RequestHeaders.Stamp(context.Request);
        var timeout = RequestHeaders.PrimaryTimeout(context.Request, settings, node);
        var body = await RequestBody.Read(context.Request, Documents.Default.NewAmount)
            ?? throw RequestBody.Invalid("the request body is missing: send {\"add\": 1}");
        var command = new Command.Add(key, body.Add);
        WriteLimits.CheckRole(command, context);
        await KeyPath.CheckUnlessStored(key, settings.Http.KeyBytes, node, timeout, context.RequestAborted);
        var (result, epoch) = (await node.Write(command, stamp, timeout, context.RequestAborted)).OrProblem();
        return result is CommandResult.Added added
            ? new KeySum(key, added.Sum, epoch.Value)
            : throw new ProblemException(
                Problem.BadRequest("no-number", $"{key} is not an integer, or the sum overflows 64 bits")
            );
    }

    private static async Task Delete(HttpContext context, string key, NodeSettings settings, INodeService node)
    {
        key = KeyOf(context, node);
        var stamp = RequestHeaders.Stamp(context.Request);
        var expected = RequestHeaders.ExpectedVersion(context.Request);
        if (expected == 0)
            throw new ProblemException(
                Problem.BadRequest(
                    "bad-precondition",
                    "a delete conditional on the key being absent has no effect; send a version"
                )
            );
        var timeout = RequestHeaders.PrimaryTimeout(context.Request, settings, node);

        var command = new Command.Delete(key, expected);
        WriteLimits.CheckRole(command, context);
        var (result, _) = (await node.Write(command, stamp, timeout, context.RequestAborted)).OrProblem();
        if (result is CommandResult.NotFound)
            KeyPath.Check(key, settings.Http.KeyBytes);
        if (result is CommandResult.Deleted)
            context.Response.StatusCode = 204;
        else
            await Refuse(context, key, result);
    }

    private static string KeyOf(HttpContext context, INodeService node)
    {
        var key = KeyPath.KeyOf(context);
        ClientRoutes.DescribeKey(context.Response, node, key);
        return key;
    }

    private static (Bytes Value, TimeSpan Ttl) ParseValue(ReadOnlySequence<byte> json, string key, long limit)
    {
        var reader = new Utf8JsonReader(json);
        var value = ReadValue(ref reader, json, key, limit);
        // Nothing but whitespace may follow; the reader throws at anything else.
        reader.Read();
        return value;
    }

    /// <summary>Reads the next object: its member <c>value</c>, compact, and <c>ttl</c>, in seconds.</summary>
    public static (Bytes Value, TimeSpan Ttl) ReadValue(
        ref Utf8JsonReader reader,
        ReadOnlySequence<byte> json,
        string key,
        long limit
    )
    {
        Bytes? value = null;
        TimeSpan? ttl = null;
        var isObject = reader.Read() && reader.TokenType == JsonTokenType.StartObject;
        while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isValue = value is null && reader.ValueTextEquals("value"u8);
            if (!isValue && (ttl is not null || !reader.ValueTextEquals("ttl"u8)))
                throw RequestBody.Invalid("the body has a member other than value and ttl: send {\"value\": …}");
            reader.Read();
            if (isValue)
                value = RequestBody.CompactValue(ref reader, json, limit, key);
            else
                ttl = ParseTtl(ref reader);
        }

        return (
            value ?? throw RequestBody.Invalid("the body must be an object with a value member: send {\"value\": …}"),
            ttl ?? default
        );
    }

    private static TimeSpan ParseTtl(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.Number && reader.GetDouble() is >= 0.001 and <= MaxTtl and var seconds
            ? TimeToLive.Reset(TimeSpan.FromSeconds(seconds))
            : throw RequestBody.Invalid("ttl must be a number of seconds from 0.001 to 3 billion");

    /// <summary>Sets Content-Length, unlike ASP.NET Core's JSON results. Clients and proxies handle that faster than chunks.</summary>
    private static async Task Write<T>(HttpResponse response, T document, JsonTypeInfo<T> type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(document, type);
        response.ContentType = "application/json; charset=utf-8";
        response.ContentLength = json.Length;
        await response.BodyWriter.WriteAsync(json);
    }

    private static bool IsStale(HttpRequest request) =>
        request.Query["consistency"].ToString() switch
        {
            "" or "linearizable" => false,
            "stale" => true,
            var other => throw new ProblemException(
                Problem.BadRequest("bad-query", $"consistency is '{other}'; it must be linearizable or stale")
            ),
        };

    private static Task Refuse(HttpContext context, string key, CommandResult result)
    {
        if (result is CommandResult.NotFound)
            return Missing(key).ExecuteAsync(context);
        var version = ((CommandResult.VersionMismatch)result).Actual;
        if (version > 0)
            context.Response.Headers.ETag = $"\"{version}\"";
        var detail = version > 0 ? $"the version of {key} is {version}" : $"{key} does not exist";
        var problem = new Problem(412, "version-mismatch", detail) { Members = { ["version"] = version } };
        return problem.ExecuteAsync(context);
    }

    private static Problem Missing(string key) => new(404, "not-found", $"key {key} not found");
}
