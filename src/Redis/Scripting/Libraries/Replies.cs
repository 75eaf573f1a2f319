using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>Converts between Lua values and the arguments and replies of commands, by Redis' rules for RESP2.</summary>
internal static class Replies
{
    private const int MaxDepth = 100;

    public static readonly LuaValue Err = "err";
    public static readonly LuaValue Ok = "ok";
    private static readonly LuaValue Map = "map";
    private static readonly LuaValue Set = "set";
    private static readonly LuaValue Double = "double";
    private static readonly LuaValue BigNumber = "big_number";
    private static readonly LuaValue Verbatim = "verbatim_string";

    /// <summary>An error that reaches the client with its own code and no position in front.</summary>
    public static LuaException Failure(string text, Budget budget) => new(ToLua(Reply.Error(text), budget));

    /// <returns>Null unless the value represents an error reply.</returns>
    public static LuaString? ErrorOf(LuaValue value) => value.AsTable?[Err].AsString;

    public static string Decode(LuaString text, Budget budget)
    {
        budget.Reserve(8L * text.Length);
        return Encoding.UTF8.GetString(text.Span);
    }

    /// <summary>Converts an argument of a command. Numbers keep their full precision.</summary>
    public static Bytes ToWord(LuaValue value, Budget budget)
    {
        if (value.IsNumber)
            return Numbers.ToBytes(value.Number, maxPlain: long.MaxValue);
        return value.AsString?.Bytes
            ?? throw Failure("ERR Lua redis lib command arguments must be strings or integers", budget);
    }

    public static LuaValue ToLua(Reply reply, Budget budget)
    {
        if (reply.IsNull)
            return false;
        if (reply.Kind == ':')
            return reply.Number;
        budget.Reserve(LuaObject.Overhead + reply.Text.Length);
        if (reply.Items is null)
        {
            var text = new LuaString(reply.Text);
            return reply.Kind is '+' or '-' ? new LuaTable(budget) { [reply.IsError ? Err : Ok] = text } : text;
        }

        var (list, offset) = (new LuaTable(budget, reply.Items.Count), 0);
        foreach (var item in reply.Items)
            list.SetItem(offset++, ToLua(item, budget));
        return list;
    }

    /// <summary>A value that occurs several times is charged each time, as it will be when the reply is encoded.</summary>
    public static Reply ToReply(LuaValue value, Budget budget, int depth = 0)
    {
        if (depth > MaxDepth)
            throw new ErrorReplyException("ERR the script's answer is nested too deeply");
        budget.Reserve(LuaObject.Overhead + (value.AsString?.Length ?? 0));
        return value switch
        {
            { IsNumber: true } => Reply.Integer((long)value.Number),
            { AsString: { } text } => Reply.Bulk(text.Bytes),
            { AsTable: { } table } => FromTable(table, budget, depth + 1),
            { IsBoolean: true, IsTruthy: true } => Reply.Integer(1),
            _ => Reply.Null,
        };
    }

    private static Reply FromTable(LuaTable table, Budget budget, int depth)
    {
        if (ErrorOf(table) is { } error)
            return Reply.Error(Decode(error, budget));
        if (table[Ok].AsString is { } status)
            return Reply.Simple(Decode(status, budget));
        if (table[Double] is { IsNumber: true } number)
            return Reply.Double(number.Number);
        if (table[BigNumber].AsString is { } digits)
            return Reply.BigNumber(Decode(digits, budget));
        if (
            table[Verbatim].AsTable is { } verbatim
            && verbatim["format"].AsString is not null
            && verbatim["string"].AsString is { } text
        )
        {
            budget.Reserve(text.Length);
            return Reply.Verbatim(text.Bytes);
        }

        var items = new List<Reply>();
        if (table[Map].AsTable is { } map)
        {
            foreach (var (key, value) in map.Pairs())
                items.AddRange(ToReply(key, budget, depth), ToReply(value, budget, depth));
            return Reply.Map(items);
        }

        if (table[Set].AsTable is { } set)
        {
            foreach (var (member, _) in set.Pairs())
                items.Add(ToReply(member, budget, depth));
            return Reply.Set(items);
        }

        while (table[items.Count + 1] is { IsNil: false } item)
            items.Add(ToReply(item, budget, depth));
        return Reply.Array(items);
    }
}
