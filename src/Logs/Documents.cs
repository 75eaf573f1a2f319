using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Logs;

// The JSON documents of the interface, as clients know them: members may be added, never renamed.
// csharpier-ignore-start

/// <param name="Ids">In the order in which the events were sent.</param>
internal sealed record AcceptedDocument(int Accepted, IReadOnlyList<string> Ids);

internal sealed record EventsDocument(IReadOnlyList<StoredEvent> Events);

/// <param name="Number">Grows from event to event; there may be gaps.</param>
internal sealed record StoredEvent(long Number, string Id, string Level, string Source, DateTimeOffset Timestamp, string Message);

/// <param name="Node">The node that answers; the circuits are its own.</param>
/// <param name="Consumer">The node that stores, or did so last; null if nothing was stored yet.</param>
/// <param name="Processed">Events stored since the beginning.</param>
/// <param name="Lag">Events that are accepted and not stored yet.</param>
/// <param name="LastGapMs">How long nothing was stored while events waited, when the consumer last changed.</param>
/// <param name="Troubles">The work that has failed on this node for a while, and the losses that it has found.</param>
/// <param name="SetAside">How many records lie in this node's file of what can never be stored.</param>
internal sealed record StatusDocument(
    string Node, string? Consumer, long Epoch, long Processed, long Duplicates, long Lag, double? LastGapMs,
    string Source, string Store, IReadOnlyDictionary<string, string> Circuits, IReadOnlyList<PartitionStatus> Partitions,
    string? Problem, IReadOnlyList<PersistentError> Troubles, int SetAside, string SetAsideFile)
{
    /// <summary>Whether the lag is known: source and store have answered.</summary>
    [JsonIgnore]
    public bool IsMeasured { get; init; }
}

/// <param name="Offset">So many of its events are stored.</param>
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
    /// <summary>Text that a page could misread as markup needs no escape: it is never sent as a page.</summary>
    public static LogDocuments Relaxed =>
        field ??= new(new(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
