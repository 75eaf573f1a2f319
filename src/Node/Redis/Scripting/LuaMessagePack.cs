using System.Buffers.Binary;
using System.Text;
using Lua;

namespace Failover.Node.Redis.Scripting;

/// <summary>Values of scripts as MessagePack, and back: <c>cmsgpack</c>.</summary>
/// <remarks>Text is bytes, of which each is a character.</remarks>
internal static class LuaMessagePack
{
    private const int Deepest = 16;

    /// <returns>One value behind the other.</returns>
    public static string Pack(LuaValue[] values)
    {
        var bytes = new List<byte>();
        foreach (var value in values)
            Write(bytes, value, 0);
        return Encoding.Latin1.GetString([.. bytes]);
    }

    /// <exception cref="ErrorReplyException">It is broken off, or has something that Lua has not.</exception>
    public static LuaValue[] Unpack(byte[] bytes)
    {
        var values = new List<LuaValue>();
        var rest = bytes.AsSpan();
        try
        {
            while (!rest.IsEmpty)
                values.Add(Read(ref rest, 0));
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new ErrorReplyException("ERR Missing bytes in input.");
        }

        return [.. values];
    }

    private static void Write(List<byte> bytes, LuaValue value, int depth)
    {
        if (value.TryRead<string>(out var text))
        {
            WriteSize(bytes, text.Length, (0xa0, 32), 0xd9, 0xda);
            bytes.AddRange(Encoding.Latin1.GetBytes(text));
        }
        else if (value.TryRead<double>(out var number))
            WriteNumber(bytes, number);
        else if (value.TryRead<bool>(out var flag))
            bytes.Add(flag ? (byte)0xc3 : (byte)0xc2);
        else if (value.TryRead<LuaTable>(out var table) && depth < Deepest)
            WriteTable(bytes, table, depth);
        else
            bytes.Add(0xc0);
    }

    private static void WriteTable(List<byte> bytes, LuaTable table, int depth)
    {
        KeyValuePair<LuaValue, LuaValue>[] members = [.. table];
        var isList = Enumerable.Range(1, members.Length).All(i => table[i].Type != LuaValueType.Nil);
        if (isList)
            WriteSize(bytes, members.Length, (0x90, 16), null, 0xdc);
        else
            WriteSize(bytes, members.Length, (0x80, 16), null, 0xde);
        foreach (var (i, (key, value)) in members.Index())
        {
            if (!isList)
                Write(bytes, key, depth + 1);
            Write(bytes, isList ? table[i + 1] : value, depth + 1);
        }
    }

    /// <param name="small">The mark of the smallest sizes, and how many of them there are.</param>
    /// <param name="one">The mark of a size in one byte, if there is one.</param>
    /// <param name="two">Of one in two bytes; the next one is that of four.</param>
    private static void WriteSize(List<byte> bytes, int size, (byte Mark, int Count) small, byte? one, byte two)
    {
        if (size < small.Count)
            bytes.Add((byte)(small.Mark | size));
        else if (one is { } mark && size <= byte.MaxValue)
            bytes.AddRange([mark, (byte)size]);
        else if (size <= ushort.MaxValue)
            bytes.AddRange([two, (byte)(size >> 8), (byte)size]);
        else
            bytes.AddRange([(byte)(two + 1), (byte)(size >> 24), (byte)(size >> 16), (byte)(size >> 8), (byte)size]);
    }

    private static void WriteNumber(List<byte> bytes, double number)
    {
        Span<byte> eight = stackalloc byte[8];
        if (number != Math.Floor(number) || Math.Abs(number) > long.MaxValue / 2)
        {
            var isShort = number == (float)number;
            BinaryPrimitives.WriteDoubleBigEndian(eight, number);
            if (isShort)
                BinaryPrimitives.WriteSingleBigEndian(eight, (float)number);
            bytes.Add(isShort ? (byte)0xca : (byte)0xcb);
            bytes.AddRange(eight[..(isShort ? 4 : 8)]);
            return;
        }

        var whole = (long)number;
        BinaryPrimitives.WriteInt64BigEndian(eight, whole);
        var (mark, size) = whole switch
        {
            >= -32 and <= 127 => (0, 1),
            >= 0 and <= byte.MaxValue => (0xcc, 1),
            >= 0 and <= ushort.MaxValue => (0xcd, 2),
            >= 0 and <= uint.MaxValue => (0xce, 4),
            >= 0 => (0xcf, 8),
            >= sbyte.MinValue => (0xd0, 1),
            >= short.MinValue => (0xd1, 2),
            >= int.MinValue => (0xd2, 4),
            _ => (0xd3, 8),
        };
        if (mark > 0)
            bytes.Add((byte)mark);
        bytes.AddRange(eight[^size..]);
    }

    private static LuaValue Read(ref Span<byte> rest, int depth)
    {
        if (depth > 100)
            throw new ErrorReplyException("ERR Bad data format in input.");
        var mark = Take(ref rest, 1)[0];
        return mark switch
        {
            <= 0x7f => mark,
            <= 0x8f => ReadMap(ref rest, mark & 15, depth),
            <= 0x9f => ReadList(ref rest, mark & 15, depth),
            <= 0xbf => Text(Take(ref rest, mark & 31)),
            0xc0 => LuaValue.Nil,
            0xc2 => false,
            0xc3 => true,
            0xc4 or 0xd9 => Text(Take(ref rest, (int)Number(ref rest, 1))),
            0xc5 or 0xda => Text(Take(ref rest, (int)Number(ref rest, 2))),
            0xc6 or 0xdb => Text(Take(ref rest, (int)Number(ref rest, 4))),
            0xca => (double)BinaryPrimitives.ReadSingleBigEndian(Take(ref rest, 4)),
            0xcb => BinaryPrimitives.ReadDoubleBigEndian(Take(ref rest, 8)),
            >= 0xcc and <= 0xcf => (double)Number(ref rest, 1 << (mark - 0xcc)),
            0xd0 => (double)(sbyte)Number(ref rest, 1),
            0xd1 => (double)(short)Number(ref rest, 2),
            0xd2 => (double)(int)Number(ref rest, 4),
            0xd3 => (double)(long)Number(ref rest, 8),
            0xdc or 0xdd => ReadList(ref rest, (int)Number(ref rest, mark == 0xdc ? 2 : 4), depth),
            0xde or 0xdf => ReadMap(ref rest, (int)Number(ref rest, mark == 0xde ? 2 : 4), depth),
            >= 0xe0 => (double)(sbyte)mark,
            _ => throw new ErrorReplyException("ERR Bad data format in input."),
        };
    }

    private static Span<byte> Take(ref Span<byte> rest, int size)
    {
        var taken = rest[..size];
        rest = rest[size..];
        return taken;
    }

    private static ulong Number(ref Span<byte> rest, int size)
    {
        var number = 0UL;
        foreach (var part in Take(ref rest, size))
            number = (number << 8) | part;
        return number;
    }

    private static LuaValue Text(Span<byte> bytes) => Encoding.Latin1.GetString(bytes);

    private static LuaTable ReadList(ref Span<byte> rest, int size, int depth)
    {
        var table = new LuaTable();
        for (var i = 1; i <= size; i++)
            table[i] = Read(ref rest, depth + 1);
        return table;
    }

    private static LuaTable ReadMap(ref Span<byte> rest, int size, int depth)
    {
        var table = new LuaTable();
        for (var i = 0; i < size; i++)
        {
            var key = Read(ref rest, depth + 1);
            table[key] = Read(ref rest, depth + 1);
        }

        return table;
    }
}
