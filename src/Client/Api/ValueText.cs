using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>Converts values between command-line text and JSON.</summary>
internal static class ValueText
{
    /// <summary>Converts input to JSON: an object, array, number, boolean or null as it is, anything else as a string.</summary>
    public static string ToJson(string typed)
    {
        Typed(typed);
        try
        {
            using var document = JsonDocument.Parse(typed);
            if (document.RootElement.ValueKind is not JsonValueKind.String)
                return typed;
        }
        catch (JsonException)
        {
            // Not JSON, so it is text; that is the common case.
        }

        return Quote(typed);
    }

    /// <summary>
    /// Returns the input unchanged, unless the terminal's encoding is not UTF-8 and a character was lost: U+FFFD would be stored in its
    /// place.
    /// </summary>
    /// <exception cref="CommandException">A character was lost.</exception>
    public static string Typed(string text)
    {
        const string commandLine = "/proc/self/cmdline";
        return
            text.Contains('\uFFFD', StringComparison.Ordinal)
            && File.Exists(commandLine)
            && !Utf8.IsValid(File.ReadAllBytes(commandLine))
            ? throw new CommandException(
                $"'{text}' is not valid UTF-8: set the terminal's encoding to UTF-8",
                ExitCode.BadUsage
            )
            : text;
    }

    public static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    /// <summary>A string as it is, anything else as JSON on one line.</summary>
    public static string ToText(JsonElement value) =>
        value.ValueKind is JsonValueKind.String
            ? Printable(value).GetString()!
            : JsonSerializer.Serialize(Printable(value), DocumentsContext.Compact.JsonElement);

    public static string Indent(JsonElement json) =>
        JsonSerializer.Serialize(Printable(json), DocumentsContext.Indented.JsonElement);

    private static JsonElement Printable(JsonElement json)
    {
        var raw = new Bytes(JsonMarshal.GetRawUtf8Value(json).ToArray());
        return JsonSurrogates.Repair(raw) is var repaired && repaired != raw ? JsonElement.Parse(repaired.Span) : json;
    }
}
