using System.Buffers.Text;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Failover.Core.Store;

/// <summary>Converts between Redis byte strings and JSON. Text becomes a JSON string, and binary data a base64 object.</summary>
internal static class JsonBytes
{
    private static ReadOnlySpan<byte> Binary => "{\"encoding\":\"base64\",\"value\":\""u8;

    public static Bytes ToJson(ReadOnlySpan<byte> value) =>
        IsPlain(value) ? Quote(value)
        : OnlyLooksLikeNumber(value) ? $"\"\\u{value[0]:x4}{Encoding.ASCII.GetString(value[1..])}\""
        : Utf8.IsValid(value)
            ? Quote(JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes)
        : $"{Encoding.ASCII.GetString(Binary)}{Convert.ToBase64String(value)}\"}}";

    /// <returns>The content of a JSON string, the decoded bytes of a base64 object, or otherwise the JSON text.</returns>
    public static byte[] FromJson(Bytes json)
    {
        var text = json.Span;
        if (IsBinary(json))
        {
            var bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length)];
            Base64.DecodeFromUtf8(text[Binary.Length..^2], bytes, out _, out var length);
            return bytes[..length];
        }

        if (text[0] != '"')
            return text.ToArray();
        if (!text.Contains((byte)'\\'))
            return text[1..^1].ToArray();
        var reader = new Utf8JsonReader(text);
        reader.Read();
        var plain = new byte[text.Length];
        return plain[..reader.CopyString(plain)];
    }

    public static bool IsBinary(Bytes json) =>
        json.Span.StartsWith(Binary) && json.Span.EndsWith("\"}"u8) && Base64.IsValid(json.Span[Binary.Length..^2]);

    /// <summary>Whether the value can be quoted without escaping.</summary>
    private static bool IsPlain(ReadOnlySpan<byte> value) =>
        value.IndexOfAnyExceptInRange((byte)' ', (byte)'~') < 0
        && value.IndexOfAny((byte)'"', (byte)'\\') < 0
        && !OnlyLooksLikeNumber(value);

    private static Bytes Quote(ReadOnlySpan<byte> text)
    {
        var quoted = new byte[text.Length + 2];
        quoted[0] = quoted[^1] = (byte)'"';
        text.CopyTo(quoted.AsSpan(1));
        return new Bytes(quoted);
    }

    /// <summary>
    /// The map's increment command parses <c>+1</c> and <c>007</c> as numbers, but Redis does not. Escaping the first character makes the
    /// map reject them too.
    /// </summary>
    private static bool OnlyLooksLikeNumber(ReadOnlySpan<byte> value) =>
        value is [(byte)'+' or (byte)'-' or (byte)'0', _, ..] and not [(byte)'-', >= (byte)'1', ..]
        && value[1..].IndexOfAnyExceptInRange((byte)'0', (byte)'9') < 0;
}
