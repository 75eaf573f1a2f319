using System.Text.Json;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>cjson</c> library. Strings pass through as bytes, which rules out <see cref="Utf8JsonWriter"/>.</summary>
internal static class JsonLibrary
{
    private const int MaxDepth = 1000;

    /// <summary>A longer array is rejected if more than half of it is holes.</summary>
    private const int MaxSparse = 10;

    private static readonly LuaValue Null = new(new object());
    private static readonly SearchValues<byte> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Select(c => (byte)c),
        .. "\"\\/\x7f"u8,
    ]);

    public static void Open(LuaTable cjson)
    {
        cjson["null"] = Null;
        cjson.Define("encode", Encode);
        cjson.Define("decode", Decode);
    }

    private static LuaValue Encode(Arguments args)
    {
        var output = new StringBuffer(args.Budget);
        Write(output, args.Any(0), args.Budget, 0);
        return output.Build();
    }

    private static void Write(StringBuffer output, LuaValue value, Budget budget, int depth)
    {
        budget.Descend();
        if (depth > MaxDepth)
            throw Replies.Failure("ERR Cannot serialise, excessive depth", budget);
        if (value.AsString is { } text)
            WriteString(output, text.Span);
        else if (value.AsTable is { } table)
            WriteTable(output, table, budget, depth + 1);
        else if (value.IsBoolean)
            output.Append(value.IsTruthy ? "true" : "false");
        else if (value.IsNil || value.Equals(Null))
            output.Append("null");
        else if (value.IsNumber && double.IsFinite(value.Number))
            output.Append(Numbers.Format(value.Number));
        else
            throw Replies.Failure(
                $"ERR Cannot serialise {value.TypeName}: {(value.IsNumber ? "must not be NaN or Inf" : "type not supported")}",
                budget
            );
    }

    private static void WriteTable(StringBuffer output, LuaTable table, Budget budget, int depth)
    {
        if (ArrayLength(table, budget) is > 0 and var length)
        {
            for (var i = 1; i <= length; i++)
            {
                output.Append(i == 1 ? '[' : ',');
                Write(output, table[i], budget, depth);
            }

            output.Append(']');
            return;
        }

        output.Append('{');
        foreach (var (i, (key, value)) in table.Pairs().Index())
        {
            output.Append(i > 0 ? "," : "");
            WriteString(output, Replies.ToWord(key, budget).Span);
            output.Append(':');
            Write(output, value, budget, depth);
        }

        output.Append('}');
    }

    /// <returns>0 unless all keys are positive integers.</returns>
    private static int ArrayLength(LuaTable table, Budget budget)
    {
        var (last, count) = (0.0, 0);
        foreach (var (key, _) in table.Pairs())
        {
            if (key.Number < 1 || !double.IsInteger(key.Number))
                return 0;
            (last, count) = (Math.Max(last, key.Number), count + 1);
        }

        return last <= Math.Max(MaxSparse, 2 * count)
            ? (int)last
            : throw Replies.Failure("ERR Cannot serialise table: excessively sparse array", budget);
    }

    private static void WriteString(StringBuffer output, ReadOnlySpan<byte> text)
    {
        output.Append('"');
        for (; text.IndexOfAny(Escaped) is >= 0 and var at; text = text[(at + 1)..])
        {
            output.Append(text[..at]);
            output.Append('\\');
            if ("\"\\/\b\f\n\r\t"u8.IndexOf(text[at]) is >= 0 and var known)
                output.Append("\"\\/bfnrt"[known]);
            else
                output.Append($"u{text[at]:x4}");
        }

        output.Append(text);
        output.Append('"');
    }

    private static LuaValue Decode(Arguments args)
    {
        var text = Replies.ToWord(args.Any(0), args.Budget).Span;
        // The reader cannot be interrupted within a token.
        args.Budget.Spend(4L * text.Length);
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            reader.Read();
            var value = Read(ref reader, args.Budget);
            // Throws if anything follows the value.
            reader.Read();
            return value;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException)
        {
            throw Replies.Failure($"ERR {error.Message}", args.Budget);
        }
    }

    private static LuaValue Read(ref Utf8JsonReader reader, Budget budget)
    {
        budget.Descend();
        budget.Reserve(2 * LuaObject.ValueSize);
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray or JsonTokenType.StartObject:
                budget.Reserve(2 * LuaObject.Overhead);
                var table = new LuaTable(budget);
                for (
                    var i = 1;
                    reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject);
                    i++
                )
                {
                    LuaValue key = i;
                    if (reader.TokenType == JsonTokenType.PropertyName)
                    {
                        key = Read(ref reader, budget);
                        reader.Read();
                    }

                    table[key] = Read(ref reader, budget);
                }

                return table;
            case JsonTokenType.String or JsonTokenType.PropertyName:
                budget.Reserve(LuaObject.Overhead + reader.ValueSpan.Length);
                var bytes = reader.ValueSpan.ToArray();
                return new LuaString(new Bytes(reader.ValueIsEscaped ? bytes[..reader.CopyString(bytes)] : bytes));
            case JsonTokenType.Number:
                return reader.GetDouble();
            case JsonTokenType.Null:
                return Null;
            default:
                return reader.GetBoolean();
        }
    }
}
