using System.Globalization;
using System.Text;
using Lua;

namespace Failover.Node.Redis.Scripting;

/// <summary>What commands take and answer, as scripts see it.</summary>
internal static class LuaValues
{
    private const int DeepestAnswer = 100;

    public static LuaValue ToLua(byte[] text) => Encoding.Latin1.GetString(text);

    public static LuaValue ToLua(Reply reply) =>
        reply switch
        {
            { Text: null, Items: null } => false,
            { Items: { } items } => ToTable(items.Select(ToLua)),
            { Kind: ':', Text: { } number } => RedisValue.ToNumber(number),
            { Kind: '+', Text: { } text } => new LuaTable { ["ok"] = ToLua(text) },
            { Kind: '-', Text: { } text } => new LuaTable { ["err"] = ToLua(text) },
            { Text: { } text } => ToLua(text),
        };

    public static LuaTable ToTable(IEnumerable<LuaValue> values)
    {
        var table = new LuaTable();
        foreach (var (i, value) in values.Index())
            table[i + 1] = value;
        return table;
    }

    /// <exception cref="ErrorReplyException">It is neither text nor a number.</exception>
    public static byte[] ToBytes(LuaValue value) =>
        value.TryRead<string>(out var text) ? Encoding.Latin1.GetBytes(text)
        : value.TryRead<double>(out var number) ? Encoding.ASCII.GetBytes(Format(number))
        : throw new ErrorReplyException("ERR Lua redis lib command arguments must be strings or integers");

    /// <exception cref="ErrorReplyException">It is neither a number nor the text of one.</exception>
    public static double ToNumber(LuaValue value) =>
        value.TryRead<double>(out var number) ? number : throw new ErrorReplyException("ERR number expected");

    /// <summary>As Redis 7.2 gives numbers to commands: with as many digits as tell it from any other.</summary>
    public static string Format(double number) =>
        number == (long)number
            ? ((long)number).ToString(CultureInfo.InvariantCulture)
            : number.ToString("R", CultureInfo.InvariantCulture).ToLowerInvariant();

    /// <summary>As Redis does it: a number loses its fraction, false is no value, and a list ends at its first gap.</summary>
    public static Reply ToReply(LuaValue value, int depth)
    {
        if (depth > DeepestAnswer)
            throw new ErrorReplyException("ERR the script's answer is nested too deeply");
        if (value.TryRead<string>(out var text))
            return Reply.Bulk(Encoding.Latin1.GetBytes(text));
        if (value.TryRead<double>(out var number))
            return Reply.Integer((long)number);
        if (value.TryRead<bool>(out var flag))
            return flag ? Reply.Integer(1) : Reply.Null;
        if (!value.TryRead<LuaTable>(out var table))
            return Reply.Null;
        if (ErrorOf(table) is { } error)
            return Reply.Error(error);
        if (table["ok"].TryRead<string>(out var status))
            return Reply.Simple(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(status)));
        if (table["map"].TryRead<LuaTable>(out var map))
            return Reply.Map([
                .. map.SelectMany(m => new[] { m.Key, m.Value }).Select(each => ToReply(each, depth + 1)),
            ]);
        var items = new List<Reply>();
        for (var i = 1; table[i].Type != LuaValueType.Nil; i++)
            items.Add(ToReply(table[i], depth + 1));
        return Reply.Array(items);
    }

    /// <returns>Null if it is no error that a command answered.</returns>
    public static string? ErrorOf(LuaValue value) =>
        value.TryRead<LuaTable>(out var table) && table["err"].TryRead<string>(out var text)
            ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(text))
            : null;
}
