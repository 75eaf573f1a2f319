using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Client.Api;

/// <summary>A refusal, as the HTTP interface words it.</summary>
internal sealed record ProblemDocument(string? Title, string? Detail, string? Reason);

/// <summary>The interface's answer about a key that was read, written or counted up.</summary>
internal sealed record KeyDocument(string? Key, JsonElement Value, long Version, bool Expired = false);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ProblemDocument))]
[JsonSerializable(typeof(KeyDocument))]
internal sealed partial class AnswersContext : JsonSerializerContext;
