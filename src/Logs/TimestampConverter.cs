using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Failover.Logs;

/// <summary>Reads ISO 8601 as logging libraries write it: also with a space for the <c>T</c>, and an offset without a colon.</summary>
internal sealed class TimestampConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String)
        {
            if (reader.TryGetDateTimeOffset(out var time))
                return time;
            if (
                reader.GetString() is [_, _, _, _, '-', _, _, '-', _, _, ' ' or 'T', ..] text
                && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out time)
            )
                return time;
        }

        throw new JsonException(
            "the timestamp must be text such as 2026-03-04T10:15:00Z or 2026-03-04 10:15:00.250+0100"
        );
    }

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);
}
