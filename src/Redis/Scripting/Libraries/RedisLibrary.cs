using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>redis</c> library.</summary>
/// <param name="execute">Executes a command.</param>
internal sealed class RedisLibrary(Func<ReadOnlySpan<Bytes>, Reply> execute)
{
    public void Open(LuaTable redis)
    {
        redis.Define("call", args => Call(args, raises: true));
        redis.Define("pcall", args => Call(args, raises: false));
        redis.Define("error_reply", ErrorReply);
        redis.Define("status_reply", args => new LuaTable(args.Budget) { [Replies.Ok] = args.Any(0) });
        redis.Define("sha1hex", Sha1Hex);
        // A slow script is rolled back and run again, so it must have no effect outside the store.
        redis.Define("log", _ => LuaValue.Nil);
        redis.Define("replicate_commands", _ => true);
        redis.Define("setresp", args =>
            args.Number(0) == 2
                ? LuaValue.Nil
                : throw Replies.Failure("ERR scripts get answers in version 2 of the protocol only", args.Budget)
        );
        var version = System.Version.Parse(RedisVersion.Text);
        redis["REDIS_VERSION"] = RedisVersion.Text;
        redis["REDIS_VERSION_NUM"] = (version.Major << 16) | (version.Minor << 8) | version.Build;
        foreach (var (level, name) in ((string[])["LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"]).Index())
            redis[name] = level;
    }

#pragma warning disable CA5350 // The Redis protocol prescribes SHA-1 as an identifier.
    public static string Sha(Bytes bytes) => Convert.ToHexStringLower(SHA1.HashData(bytes.Span));
#pragma warning restore CA5350

    private LuaValue Call(Arguments args, bool raises)
    {
        var few = new InlineArray8<Bytes>();
        Span<Bytes> words = few;
        words = args.Count <= words.Length ? words[..args.Count] : new Bytes[args.Count];
        var size = 0L;
        for (var i = 0; i < words.Length; i++)
        {
            args.Budget.Spend();
            words[i] = Replies.ToWord(args[i], args.Budget);
            size += LuaObject.Overhead + words[i].Length;
        }

        // The command may copy every argument, even if all of them are the same string.
        args.Budget.Allocate(size);
        var reply = words.IsEmpty
            ? Reply.Error("ERR Please specify at least one argument for this redis lib call")
            : execute(words);
        args.Budget.CheckClock();
        var value = Replies.ToLua(reply, args.Budget);
        return raises && reply.IsError ? throw new LuaException(value) : value;
    }

    /// <summary>A single word is a message, not an error code.</summary>
    private static LuaValue ErrorReply(Arguments args)
    {
        var text = args.String(0).Span;
        text = text.StartsWith((byte)'-') ? text[1..] : text;
        var error = new StringBuffer(args.Budget);
        error.Append(text.Contains((byte)' ') ? "" : "ERR ");
        error.Append(text);
        return new LuaTable(args.Budget) { [Replies.Err] = error.Build() };
    }

    private static LuaValue Sha1Hex(Arguments args)
    {
        var bytes = Replies.ToWord(args.Any(0), args.Budget);
        args.Budget.Spend(1000 + 2L * bytes.Length);
        return Sha(bytes);
    }
}
