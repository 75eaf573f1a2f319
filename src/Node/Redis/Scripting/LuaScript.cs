using System.Text;
using Lua;

namespace Failover.Node.Redis.Scripting;

/// <summary>A script. It runs on a draft: what it changes is written at once, or not at all if it fails.</summary>
/// <remarks>Lua's strings are bytes, and this interpreter's are .NET's: each character stands for one byte.</remarks>
internal sealed class LuaScript
{
    private const string Name = "user_script";
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1);

    private readonly string _text;
    private readonly Func<string, byte[][], Func<Draft, Reply>?> _commands;

    /// <exception cref="ErrorReplyException">It is no Lua.</exception>
    public LuaScript(string hash, byte[] text, Func<string, byte[][], Func<Draft, Reply>?> commands)
    {
        (Hash, _text, _commands) = (hash, Encoding.Latin1.GetString(text), commands);
        using var lua = LuaState.Create();
        Compile(lua);
    }

    /// <summary>Of its text, as clients spell it.</summary>
    public string Hash { get; }

    /// <param name="split">How many of the arguments are keys.</param>
    /// <param name="args">First the keys.</param>
    /// <param name="keys">The keys that it works on.</param>
    /// <exception cref="ErrorReplyException">It failed, or takes too long.</exception>
    public Reply Run(int split, byte[][] args, Draft keys)
    {
        keys.ReadsTogether = true;
        var database = keys.Database;
        using var lua = LuaState.Create();
        LuaDialect.Open(lua, keys.Seed++);
        var globals = lua.Environment;
        globals["KEYS"] = LuaValues.ToTable(args[..split].Select(LuaValues.ToLua));
        globals["ARGV"] = LuaValues.ToTable(args[split..].Select(LuaValues.ToLua));
        globals["redis"] = LuaLibraries.Redis(lua, words => Call(words, keys));
        globals["cjson"] = LuaLibraries.Json(lua);
        globals["cmsgpack"] = LuaLibraries.MessagePack(lua);
        globals["bit"] = LuaLibraries.Bits(lua);
        LuaLibraries.Protect(lua);
        using var limit = new CancellationTokenSource(Longest);
        try
        {
            // Nothing in it waits, so it is through when this returns.
            var results = lua.ExecuteAsync(Compile(lua), limit.Token).AsTask().GetAwaiter().GetResult();
            return results is [var result, ..] ? LuaValues.ToReply(result, 0) : Reply.Null;
        }
        catch (LuaCanceledException)
        {
            throw new ErrorReplyException($"ERR the script takes longer than {Longest.TotalSeconds} s");
        }
        catch (LuaRuntimeException failed)
        {
            throw new ErrorReplyException(Describe(failed));
        }
        finally
        {
            keys.Database = database;
        }
    }

    /// <summary>As Redis words it. A command's own error keeps its first word, by which clients know it.</summary>
    private string Describe(LuaRuntimeException failed)
    {
        // The interpreter's name, the place, and what was raised, which may begin with its own place.
        var message = failed.Message[
            (failed.Message.IndexOf($"{Name}:", StringComparison.Ordinal) is > 0 and var i ? i : 0)..
        ];
        var place = message.StartsWith(Name, StringComparison.Ordinal)
            ? string.Join(':', message.Split(':').Take(2))
            : Name;
        var error =
            LuaValues.ErrorOf(failed.ErrorObject)
            ?? (
                failed.ErrorObject.TryRead<string>(out var text)
                && text.StartsWith($"{Name}:", StringComparison.Ordinal)
                    ? $"ERR {text}"
                    : $"ERR {message}"
            );
        return $"{error} script: {Hash}, on @{place}.";
    }

    private Lua.Runtime.LuaClosure Compile(LuaState lua)
    {
        try
        {
            return lua.Load(_text, $"@{Name}", null);
        }
        catch (LuaCompileException broken)
        {
            throw new ErrorReplyException($"ERR Error compiling script (new function): {broken.Message}");
        }
    }

    private Reply Call(byte[][] words, Draft keys) =>
        words is not [var name, .. var args]
            ? Reply.Error("ERR Please specify at least one argument for this redis lib call")
        : CommandTable.WhyNot(words) is { } wrong
            ? Reply.Error(
                wrong.StartsWith("ERR unknown", StringComparison.Ordinal)
                    ? "ERR Unknown Redis command called from script"
                    : "ERR Wrong number of args calling Redis command from script"
            )
        : _commands(RedisValue.ToWord(name), args) is { } command ? keys.Try(command)
        // The table of commands does not know that these take pairs, or one argument at most.
        : RedisValue.ToWord(name) is "MSET" or "MSETNX" or "HSET" or "HMSET" or "PING"
            ? Reply.Error(CommandTable.WrongNumber(name))
        : Reply.Error("ERR This Redis command is not allowed from script");
}
