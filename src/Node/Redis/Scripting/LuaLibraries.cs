using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Lua;

namespace Failover.Node.Redis.Scripting;

/// <summary>The libraries that Redis gives scripts beside Lua's own.</summary>
internal static class LuaLibraries
{
    /// <param name="lua">Where the script runs.</param>
    /// <param name="call">Carries out a command.</param>
    public static LuaTable Redis(LuaState lua, Func<byte[][], Reply> call)
    {
        LuaFunction Command(bool raises) =>
            Function(
                lua,
                args =>
                {
                    var reply = LuaValues.ToLua(call([.. args.Select(LuaValues.ToBytes)]));
                    return raises && LuaValues.ErrorOf(reply) is not null
                        ? throw new LuaRuntimeException(lua, reply, 1)
                        : reply;
                }
            );
        var redis = new LuaTable
        {
            ["call"] = Command(raises: true),
            ["pcall"] = Command(raises: false),
            ["error_reply"] = Function(
                lua,
                args => new LuaTable { ["err"] = WithCode(Encoding.Latin1.GetString(LuaValues.ToBytes(args[0]))) }
            ),
            ["status_reply"] = Function(lua, args => new LuaTable { ["ok"] = args[0] }),
#pragma warning disable CA5350 // It is what the function is called.
            ["sha1hex"] = Function(lua, args => Convert.ToHexStringLower(SHA1.HashData(LuaValues.ToBytes(args[0])))),
#pragma warning restore CA5350
            // A script may run several times before its answer counts, so nothing is written.
            ["log"] = Function(lua, _ => LuaValue.Nil),
            ["replicate_commands"] = Function(lua, _ => true),
            ["setresp"] = Function(
                lua,
                args =>
                    LuaValues.ToNumber(args[0]) == 2
                        ? LuaValue.Nil
                        : throw new ErrorReplyException("ERR scripts get answers in version 2 of the protocol only")
            ),
            ["REDIS_VERSION"] = ServerInfo.RedisVersion,
            ["REDIS_VERSION_NUM"] = ServerInfo
                .RedisVersion.Split('.')
                .Select(int.Parse)
                .Aggregate((sum, part) => (sum << 8) + part),
        };
        foreach (var (level, name) in ((string[])["LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"]).Index())
            redis[name] = level;
        return redis;
    }

    /// <summary>A single word says what is wrong, not which kind of error it is.</summary>
    private static string WithCode(string error) =>
        error.TrimStart('-') is var text && text.Contains(' ', StringComparison.Ordinal) ? text : $"ERR {text}";

    public static LuaTable Json(LuaState lua) =>
        new()
        {
            ["null"] = LuaJson.Null,
            ["encode"] = Function(lua, args => LuaJson.Encode(args[0])),
            ["decode"] = Function(lua, args => LuaJson.Decode(LuaValues.ToBytes(args[0]))),
        };

    /// <summary>On 32 bits, with a sign.</summary>
    public static LuaTable Bits(LuaState lua)
    {
        LuaFunction All(Func<int, int, int> join) => Function(lua, args => args.Select(ToBits).Aggregate(join));
        LuaFunction Shift(Func<int, int, int> shift) =>
            Function(lua, args => shift(ToBits(args[0]), ToBits(args[1]) & 31));
        return new LuaTable
        {
            ["tobit"] = Function(lua, args => ToBits(args[0])),
            ["bnot"] = Function(lua, args => ~ToBits(args[0])),
            ["band"] = All((a, b) => a & b),
            ["bor"] = All((a, b) => a | b),
            ["bxor"] = All((a, b) => a ^ b),
            ["lshift"] = Shift((a, n) => a << n),
            ["rshift"] = Shift((a, n) => a >>> n),
            ["arshift"] = Shift((a, n) => a >> n),
            ["rol"] = Shift((a, n) => (int)uint.RotateLeft((uint)a, n)),
            ["ror"] = Shift((a, n) => (int)uint.RotateRight((uint)a, n)),
            ["tohex"] = Function(lua, args => ToHex(ToBits(args[0]), args is [_, var digits] ? ToBits(digits) : 8)),
            ["bswap"] = Function(lua, args => BinaryPrimitives.ReverseEndianness(ToBits(args[0]))),
        };
    }

    /// <summary>A global that a script has misspelled is an error, and it leaves none behind.</summary>
    public static void Protect(LuaState lua) =>
        lua.Environment.Metatable = new LuaTable
        {
            ["__index"] = Function(
                lua,
                args =>
                    throw new LuaRuntimeException(
                        lua,
                        $"Script attempted to access nonexistent global variable '{args[1]}'",
                        1
                    )
            ),
            ["__newindex"] = Function(
                lua,
                _ => throw new LuaRuntimeException(lua, "Attempt to modify a readonly table", 1)
            ),
        };

    public static LuaTable MessagePack(LuaState lua) =>
        new()
        {
            ["pack"] = Function(lua, args => LuaMessagePack.Pack(args)),
            ["unpack"] = Several(lua, args => LuaMessagePack.Unpack(LuaValues.ToBytes(args[0]))),
        };

    public static LuaFunction Function(LuaState lua, Func<LuaValue[], LuaValue> answer) =>
        Several(lua, args => [answer(args)]);

    private static LuaFunction Several(LuaState lua, Func<LuaValue[], LuaValue[]> answer) =>
        new(
            (context, _) =>
            {
                try
                {
                    return new(context.Return(answer(context.Arguments.ToArray())));
                }
                catch (ErrorReplyException wrong)
                {
                    throw new LuaRuntimeException(lua, new LuaTable { ["err"] = wrong.Message }, 1);
                }
                catch (IndexOutOfRangeException)
                {
                    throw new LuaRuntimeException(lua, "wrong number of arguments", 1);
                }
            }
        );

    private static int ToBits(LuaValue value) => (int)(long)Math.Round(LuaValues.ToNumber(value));

    /// <param name="digits">Negative: in capitals.</param>
    private static string ToHex(int bits, long digits) =>
        (digits < 0 ? $"{bits:X8}" : $"{bits:x8}")[^(int)Math.Min(8, Math.Abs(digits))..];
}
