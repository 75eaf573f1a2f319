using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Failover.Client.Api;

/// <summary>A typed client for the HTTP API. Error responses throw <see cref="CommandException"/>.</summary>
internal sealed class FormationApi(FormationClient client) : IMapClient, IDisposable
{
    private static readonly DocumentsContext Documents = DocumentsContext.Default;

    private readonly ClientSession _session = new();

    public FormationClient Client => client;

    public async Task<ClusterDocument> ClusterAsync(CancellationToken cancel)
    {
        var cluster = Parse(await GetAsync("/cluster", cancel), Documents.ClusterDocument);
        client.Learn(cluster.Nodes.Where(node => node.Http is not null).Select(node => new Uri(node.Http!)));
        return cluster;
    }

    public async Task<HistoryDocument> HistoryAsync(CancellationToken cancel) =>
        Parse(await GetAsync("/history", cancel), Documents.HistoryDocument);

    public async Task<ApiResponse> GetAsync(string path, CancellationToken cancel) =>
        Accepted(await client.SendAsync(new(HttpMethod.Get, path), cancel));

    /// <summary>Sends an administrative command.</summary>
    /// <returns>The message for the user.</returns>
    public async Task<string> OperateAsync(HttpMethod method, string path, string? json, CancellationToken cancel)
    {
        var answer = Accepted(await client.SendAsync(new(method, path, json), cancel));
        return Parse(answer, Documents.OperationDocument).Message;
    }

    public Task<string> SwitchoverAsync(string? to, CancellationToken cancel) =>
        OperateAsync(
            HttpMethod.Post,
            "/switchover",
            to is null ? "{}" : $$"""{"to":{{ValueText.Quote(to)}}}""",
            cancel
        );

    public async Task<WrittenDocument> PutAsync(
        string key,
        string json,
        long? ifVersion,
        long? ttl,
        CancellationToken cancel
    )
    {
        var body = ttl is null ? $$"""{"value":{{json}}}""" : $$"""{"value":{{json}},"ttl":{{ttl}}}""";
        var answer = await WriteAsync(new(HttpMethod.Put, KeyPath(key), body) { IfVersion = ifVersion }, cancel);
        return Parse(Accepted(answer), Documents.WrittenDocument);
    }

    public async Task<WrittenDocument> UpdateAsync(
        IReadOnlyDictionary<string, string> entries,
        CancellationToken cancel
    )
    {
        var json = JsonSerializer.Serialize(entries, Documents.IReadOnlyDictionaryStringString);
        return Parse(
            Accepted(await WriteAsync(new(HttpMethod.Patch, "/state", json), cancel)),
            Documents.WrittenDocument
        );
    }

    public async Task<JsonElement?> GetAsync(string key, bool stale, CancellationToken cancel)
    {
        var path = KeyPath(key) + (stale ? "?consistency=stale" : "");
        var answer = await client.SendAsync(new(HttpMethod.Get, path), cancel);
        return answer.IsMissing ? null : Parse(Accepted(answer), Documents.JsonElement);
    }

    public async Task<bool> DeleteAsync(string key, CancellationToken cancel)
    {
        var answer = await WriteAsync(new(HttpMethod.Delete, KeyPath(key)), cancel);
        return !answer.IsMissing && Accepted(answer).IsSuccess;
    }

    public async Task<JsonElement> StateAsync(string replica, CancellationToken cancel)
    {
        var read = new ApiRequest(HttpMethod.Get, $"/state?replica={Uri.EscapeDataString(replica)}") { IsBulk = true };
        return Parse(Accepted(await client.SendAsync(read, cancel)), Documents.JsonElement);
    }

    /// <summary>Posts events to the log pipeline.</summary>
    /// <param name="events">One per line, each with an id, which makes the request idempotent.</param>
    public async Task PostLogsAsync(string events, CancellationToken cancel) =>
        Accepted(await client.SendAsync(new(HttpMethod.Post, "/api/logs", events) { IsIdempotent = true }, cancel));

    public void Dispose() => client.Dispose();

    public static string KeyPath(string key) =>
        key.Length > 0
            ? ApiRequest.PathOf(key)
            : throw new CommandException("a key must not be empty", ExitCode.BadUsage);

    public static T Parse<T>(ApiResponse answer, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(answer.Body.Span, type)!;
        }
        catch (JsonException e)
        {
            throw new CommandException($"{answer.Endpoint} sent an unexpected response: {e.Message}");
        }
    }

    private Task<ApiResponse> WriteAsync(ApiRequest request, CancellationToken cancel) =>
        client.SendAsync(request with { Session = _session }, cancel);

    public static ApiResponse Accepted(ApiResponse answer) =>
        answer.IsSuccess
            ? answer
            : throw new CommandException(
                answer.Problem is { } problem
                    ? problem.Detail ?? problem.Title ?? ""
                    : $"{answer.Endpoint} returned HTTP {answer.Status}"
            );
}
