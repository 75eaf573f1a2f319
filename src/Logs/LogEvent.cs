using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Failover.Logs;

/// <summary>A log event, as it is posted, queued and stored.</summary>
internal sealed record LogEvent
{
    /// <summary>Longer values would not fit into a PostgreSQL index.</summary>
    private const int MaxNameLength = 200;

    public required string Level { get; init; }

    public required string Source { get; init; }

    public required string Message { get; init; }

    /// <summary>When it happened. Defaults to the gateway's time.</summary>
    [JsonConverter(typeof(TimestampConverter))]
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>The deduplication key. The gateway assigns one if the sender does not.</summary>
    public string? Id { get; init; }

    /// <summary>The sender's additional fields. The store has no columns for them, so they are appended to the message.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Extra { get; set; }

    /// <summary>Why it cannot be stored; null if it can.</summary>
    /// <remarks>A property would swallow a sender's field of the same name, even if it were ignored.</remarks>
    public string? Problem() =>
        Level is null || Source is null || Message is null ? "level, source and message must be text, not null"
        : Level.Length is 0 or > MaxNameLength
        || Source.Length is 0 or > MaxNameLength
        || Id?.Length is 0 or > MaxNameLength
            ? $"level, source and id must have 1 to {MaxNameLength} characters"
        : Level.Contains('\0') || Source.Contains('\0') || Message.Contains('\0') || Id?.Contains('\0') == true
            ? "the event contains a NUL character (U+0000), which PostgreSQL cannot store"
        : null;

    /// <param name="now">The default timestamp.</param>
    /// <param name="id">The default id.</param>
    public LogEvent Completed(DateTimeOffset now, string? id = null) =>
        this with
        {
            Level = Level.ToUpperInvariant(),
            Message = Extra is null
                ? Message
                : $"{Message} {JsonSerializer.Serialize(Extra, LogDocuments.Relaxed.DictionaryStringJsonElement)}",
            Extra = null,
            Timestamp = (Timestamp ?? now).ToUniversalTime(),
            // Time-ordered ids are cheap to store, because the index grows only at its end.
            Id = Id ?? id ?? Guid.CreateVersion7(now).ToString("N"),
        };

    /// <summary>Parses a source record. Other text, such as another program's message in a Kafka topic, is wrapped in an event.</summary>
    /// <param name="json">The record's bytes.</param>
    /// <param name="partition">The record's partition.</param>
    /// <param name="position">Identifies the record in its partition, and is the same on every read.</param>
    /// <param name="written">When the record was written, as far as is known.</param>
    /// <param name="refused">Receives a record that has no storable text.</param>
    /// <returns>Null if the record was refused.</returns>
    public static LogEvent? Read(
        ReadOnlySpan<byte> json,
        string partition,
        string position,
        DateTimeOffset written,
        ICollection<Refused> refused
    )
    {
        LogEvent? known = null;
        try
        {
            known = JsonSerializer.Deserialize(json, LogDocuments.Default.LogEvent);
        }
        catch (Exception broken) when (broken is JsonException or InvalidOperationException)
        {
            // The record was not written by a gateway.
        }

        if (known is not null && known.Problem() is null)
            return known.Completed(written, known.Id ?? $"{partition}:{position}");
        var id = $"{partition}:{position}";
        if (WhyNoText(json, known) is { } reason)
        {
            refused.Add(new(reason, null, json.ToArray(), id));
            return null;
        }

        return new LogEvent
        {
            Level = "UNKNOWN",
            Source = partition,
            Message = Encoding.UTF8.GetString(json),
        }.Completed(written, id);
    }

    private static string? WhyNoText(ReadOnlySpan<byte> record, LogEvent? known) =>
        record.IsEmpty ? "the record is empty"
        : !Utf8.IsValid(record) ? "the record is not valid UTF-8"
        : record.Contains((byte)0) ? "the record contains a NUL character (U+0000)"
        : known is { Message: null } ? "the event's message is null"
        : null;
}
