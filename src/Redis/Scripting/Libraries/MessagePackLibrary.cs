using Failover.Redis.Scripting.Runtime;
using MessagePack;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>cmsgpack</c> library.</summary>
internal static class MessagePackLibrary
{
    /// <summary>As in Redis, deeper tables are packed as nil.</summary>
    private const int MaxPackDepth = 16;
    private const int MaxUnpackDepth = 100;

    public static void Open(LuaTable cmsgpack)
    {
        cmsgpack.Define("pack", Pack);
        cmsgpack.DefineMany("unpack", Unpack);
    }

    private static LuaValue Pack(Arguments args)
    {
        var output = new StringBuffer(args.Budget);
        var writer = new MessagePackWriter(output);
        for (var i = 0; i < args.Count; i++)
            Write(ref writer, args[i], args.Budget, 0);
        writer.Flush();
        return output.Build();
    }

    private static void Write(ref MessagePackWriter writer, LuaValue value, Budget budget, int depth)
    {
        budget.Descend();
        if (value.AsString is { } text)
            writer.WriteString(text.Span);
        else if (value.AsTable is { } table && depth < MaxPackDepth)
            WriteTable(ref writer, table, budget, depth + 1);
        else if (value.IsBoolean)
            writer.Write(value.IsTruthy);
        else if (!value.IsNumber)
            writer.WriteNil();
        else if (value.Number == (long)value.Number && value.Number < long.MaxValue)
            writer.Write((long)value.Number);
        else if (value.Number == (float)value.Number)
            writer.Write((float)value.Number);
        else
            writer.Write(value.Number);
    }

    private static void WriteTable(ref MessagePackWriter writer, LuaTable table, Budget budget, int depth)
    {
        var count = table.Pairs().Count();
        var isArray = Enumerable.Range(1, count).All(i => !table[i].IsNil);
        if (isArray)
            writer.WriteArrayHeader(count);
        else
            writer.WriteMapHeader(count);
        foreach (var (key, value) in table.Pairs())
        {
            if (!isArray)
                Write(ref writer, key, budget, depth);
            Write(ref writer, value, budget, depth);
        }
    }

    private static void Unpack(Arguments args)
    {
        var reader = new MessagePackReader(args.String(0).Bytes.Memory);
        try
        {
            while (!reader.End)
                args.Return(Read(ref reader, args.Budget, 0));
        }
        catch (Exception error)
            when (error
                    is EndOfStreamException
                        or OverflowException
                        or ArgumentException
                        or MessagePackSerializationException
            )
        {
            throw Replies.Failure("ERR Missing bytes in input.", args.Budget);
        }
    }

    private static LuaValue Read(ref MessagePackReader reader, Budget budget, int depth)
    {
        budget.Descend();
        budget.Reserve(2 * LuaObject.ValueSize);
        var type = reader.NextMessagePackType;
        switch (type)
        {
            case MessagePackType.Nil:
                reader.ReadNil();
                return LuaValue.Nil;
            case MessagePackType.Boolean:
                return reader.ReadBoolean();
            case MessagePackType.Integer or MessagePackType.Float:
                return reader.ReadDouble();
            case MessagePackType.String or MessagePackType.Binary:
                var bytes = (type == MessagePackType.String ? reader.ReadStringSequence() : reader.ReadBytes())
                    ?? default;
                budget.Reserve(LuaObject.Overhead + bytes.Length);
                return new LuaString(new Bytes(bytes.ToArray()));
            case MessagePackType.Array or MessagePackType.Map when depth <= MaxUnpackDepth:
                budget.Reserve(2 * LuaObject.Overhead);
                var (table, isMap) = (new LuaTable(budget), type == MessagePackType.Map);
                var count = isMap ? reader.ReadMapHeader() : reader.ReadArrayHeader();
                for (var i = 1; i <= count; i++)
                    table[isMap ? Read(ref reader, budget, depth + 1) : i] = Read(ref reader, budget, depth + 1);
                return table;
            default:
                throw Replies.Failure("ERR Bad data format in input.", budget);
        }
    }
}
