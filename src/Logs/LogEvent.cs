using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Failover.Logs;

/// <summary>One line of somebody's log, as it is posted, waits, and is stored.</summary>
internal sealed record LogEvent
{
    /// <summary>More would not fit into an index of PostgreSQL.</summary>
    private const int MaxName = 200;

    public required string Level { get; init; }

    public required string Source { get; init; }

    public required string Message { get; init; }

    /// <summary>When it happened; the gateway's time if the sender does not say.</summary>
    [JsonConverter(typeof(TimestampConverter))]
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>Two events with the same id are one. The gateway gives one if the sender does not.</summary>
    public string? Id { get; init; }

    /// <summary>The sender's further fields. The store has no columns for them, so they are appended to the message.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Extra { get; set; }

    /// <summary>Why it cannot be stored; null if it can.</summary>
    /// <remarks>A property would swallow a sender's field of the same name, even if it were ignored.</remarks>
    public string? Problem() =>
        Level is null || Source is null || Message is null ? "level, source and message must be text, not null"
        : Level.Length is 0 or > MaxName || Source.Length is 0 or > MaxName || Id?.Length is 0 or > MaxName
            ? $"level, source and id must have 1 to {MaxName} characters"
        : Level.Contains('\0') || Source.Contains('\0') || Message.Contains('\0') || Id?.Contains('\0') == true
            ? "the event contains a NUL character (U+0000), which PostgreSQL cannot store"
        : null;

    /// <param name="now">When it came.</param>
    /// <param name="id">If it has none.</param>
    public LogEvent Completed(DateTimeOffset now, string? id = null) =>
        this with
        {
            Level = Level.ToUpperInvariant(),
            Message = Extra is null
                ? Message
                : $"{Message} {JsonSerializer.Serialize(Extra, LogDocuments.Relaxed.DictionaryStringJsonElement)}",
            Extra = null,
            Timestamp = (Timestamp ?? now).ToUniversalTime(),
            // Ids that grow with time are cheap to store: the index of ids grows at its end only.
            Id = Id ?? id ?? Guid.CreateVersion7(now).ToString("N"),
        };

    /// <summary>Reads what waits in a source. Text that is no event, such as another program's message in a topic of Kafka, becomes one.</summary>
    /// <param name="json">The text that was written.</param>
    /// <param name="partition">Where it was written.</param>
    /// <param name="position">And at which place: the same each time it is read.</param>
    /// <param name="written">When that was, as far as is known.</param>
    /// <param name="refused">Gets what has no text to store.</param>
    /// <returns>Null if there is none.</returns>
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
            // No gateway has written it.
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
