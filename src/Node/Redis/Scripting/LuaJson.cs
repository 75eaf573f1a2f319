using System.Globalization;
using System.Text;
using System.Text.Json;
using Lua;

namespace Failover.Node.Redis.Scripting;

/// <summary>Values of scripts as JSON, and back: <c>cjson</c>.</summary>
internal static class LuaJson
{
    private const int Deepest = 1000;

    /// <summary>A longer list is refused if more than half of it are gaps.</summary>
    private const int LongestSparse = 10;

    /// <summary>Stands for null, which a table cannot hold.</summary>
    public static LuaValue Null { get; } = LuaValue.FromObject(new object());

    /// <exception cref="ErrorReplyException">JSON has no such value.</exception>
    public static string Encode(LuaValue value)
    {
        var text = new StringBuilder();
        Write(text, value, 0);
        return text.ToString();
    }

    /// <exception cref="ErrorReplyException">It is no JSON in UTF-8.</exception>
    public static LuaValue Decode(byte[] text)
    {
        try
        {
            using var json = JsonDocument.Parse(text, new() { MaxDepth = Deepest });
            return Read(json.RootElement);
        }
        catch (Exception broken) when (broken is JsonException or InvalidOperationException)
        {
            throw new ErrorReplyException($"ERR {broken.Message}");
        }
    }

    private static void Write(StringBuilder text, LuaValue value, int depth)
    {
        if (depth > Deepest)
            throw new ErrorReplyException("ERR Cannot serialise, excessive depth");
        if (value.TryRead<bool>(out var flag))
            text.Append(flag ? "true" : "false");
        else if (value.Type == LuaValueType.Nil || value == Null)
            text.Append("null");
        else if (value.TryRead<string>(out var word))
            WriteText(text, word);
        else if (value.TryRead<double>(out var number))
            text.Append(
                double.IsFinite(number)
                    ? number.ToString("g14", CultureInfo.InvariantCulture)
                    : throw new ErrorReplyException("ERR Cannot serialise number: must not be NaN or Inf")
            );
        else if (value.TryRead<LuaTable>(out var items))
            WriteTable(text, items, depth);
        else
            throw new ErrorReplyException($"ERR Cannot serialise {value.TypeToString()}: type not supported");
    }

    private static void WriteTable(StringBuilder text, LuaTable table, int depth)
    {
        if (LengthAsList(table) is > 0 and var length)
        {
            for (var i = 1; i <= length; i++)
                Write(text.Append(i == 1 ? '[' : ','), table[i], depth + 1);
            text.Append(']');
            return;
        }

        text.Append('{');
        foreach (var (i, (key, value)) in table.Index())
        {
            WriteText(text.Append(i > 0 ? "," : ""), Encoding.Latin1.GetString(LuaValues.ToBytes(key)));
            Write(text.Append(':'), value, depth + 1);
        }

        text.Append('}');
    }

    /// <returns>0 if it has a key that is no position.</returns>
    private static int LengthAsList(LuaTable table)
    {
        var (last, count) = (0.0, 0);
        foreach (var (key, _) in table)
        {
            if (key.Type != LuaValueType.Number || key.Read<double>() is not (>= 1 and var at) || !double.IsInteger(at))
                return 0;
            (last, count) = (Math.Max(last, at), count + 1);
        }

        return last <= Math.Max(LongestSparse, 2 * count)
            ? (int)last
            : throw new ErrorReplyException("ERR Cannot serialise table: excessively sparse array");
    }

    /// <summary>Its bytes are those of the text, unchanged.</summary>
    private static void WriteText(StringBuilder text, string word)
    {
        text.Append('"');
        foreach (var letter in word)
        {
            text.Append(
                letter switch
                {
                    '"' => "\\\"",
                    '\\' => "\\\\",
                    '/' => "\\/",
                    '\b' => "\\b",
                    '\f' => "\\f",
                    '\n' => "\\n",
                    '\r' => "\\r",
                    '\t' => "\\t",
                    < ' ' or (char)127 => $"\\u{(int)letter:x4}",
                    _ => letter.ToString(),
                }
            );
        }

        text.Append('"');
    }

    private static LuaValue Read(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                var table = new LuaTable();
                foreach (var member in json.EnumerateObject())
                    table[LuaValues.ToLua(Encoding.UTF8.GetBytes(member.Name))] = Read(member.Value);
                return table;
            case JsonValueKind.Array:
                return LuaValues.ToTable(json.EnumerateArray().Select(item => Read(item)));
            case JsonValueKind.String:
                return LuaValues.ToLua(Encoding.UTF8.GetBytes(json.GetString()!));
            case JsonValueKind.Number:
                return json.GetDouble();
            case JsonValueKind.Null:
                return Null;
            default:
                return json.GetBoolean();
        }
    }
}
