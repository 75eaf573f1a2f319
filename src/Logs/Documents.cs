using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Logs;

// The JSON documents of the HTTP API. Clients depend on them: fields may be added, but never renamed.
// csharpier-ignore-start

/// <param name="Ids">In the order in which the events were sent.</param>
internal sealed record AcceptedDocument(int Accepted, IReadOnlyList<string> Ids);

internal sealed record EventsDocument(IReadOnlyList<StoredEvent> Events);

/// <param name="Number">Increases with each event; there may be gaps.</param>
internal sealed record StoredEvent(long Number, string Id, string Level, string Source, DateTimeOffset Timestamp, string Message);

/// <param name="Node">The responding node. The circuit states are its own.</param>
/// <param name="Consumer">The current or most recent consumer's node; null if nothing was stored yet.</param>
/// <param name="Processed">The total number of stored events.</param>
/// <param name="Lag">Events that are accepted and not stored yet.</param>
/// <param name="LastGapMs">How long events waited with nothing stored, at the last consumer change.</param>
/// <param name="Troubles">This node's persistent errors, and the losses that it has found.</param>
/// <param name="SetAside">The number of records in this node's dead-letter file.</param>
internal sealed record StatusDocument(
    string Node, string? Consumer, long Epoch, long Processed, long Duplicates, long Lag, double? LastGapMs,
    string Source, string Store, IReadOnlyDictionary<string, string> Circuits, IReadOnlyList<PartitionStatus> Partitions,
    string? Problem, IReadOnlyList<PersistentError> Troubles, int SetAside, string SetAsideFile)
{
    /// <summary>Whether the lag is known, which needs a response from both source and store.</summary>
    [JsonIgnore]
    public bool IsMeasured { get; init; }
}

/// <param name="Offset">The number of its events that are stored.</param>
internal sealed record PartitionStatus(string Partition, long Offset, long Lag);
// csharpier-ignore-end

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LogEvent))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
[JsonSerializable(typeof(AcceptedDocument))]
[JsonSerializable(typeof(EventsDocument))]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(SetAsideDocument))]
[JsonSerializable(typeof(LossDocument))]
internal sealed partial class LogDocuments : JsonSerializerContext
{
    /// <summary>Does not escape HTML characters, because the JSON is never served as a page.</summary>
    public static LogDocuments Relaxed =>
        field ??= new(new(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
