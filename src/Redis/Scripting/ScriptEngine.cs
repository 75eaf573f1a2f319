using Failover.Redis.Scripting.Libraries;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting;

/// <summary>Runs Lua scripts within time and memory limits. It is long-lived, and used by one thread at a time.</summary>
/// <remarks>Everything that runs share is read-only, so no state passes from one run to the next.</remarks>
internal sealed class ScriptEngine
{
    private static readonly LuaString Keys = new("KEYS");
    private static readonly LuaString Argv = new("ARGV");

    private readonly ScriptCache _cache = new();
    private readonly Machine _machine;
    private readonly MathLibrary _math;
    private readonly LuaTable _globals;
    private IScriptHost? _host;

    /// <param name="memoryBytes">Limits the values that a script holds at one time, including its arguments and its reply.</param>
    public ScriptEngine(long memoryBytes)
    {
        _machine = new(memoryBytes);
        _math = new(() => Host.Seed);
        _globals = ReadOnlyTable(OpenLibraries);
    }

    private Budget Budget => _machine.Budget;
    private IScriptHost Host => _host ?? throw new InvalidOperationException("No script is running.");

    /// <summary>The identifier that <c>EVALSHA</c> takes, in lower case.</summary>
    public static string Sha(Bytes source) => RedisLibrary.Sha(source);

    /// <summary>Compiles a script, which may take up to a second.</summary>
    /// <exception cref="ErrorReplyException">It does not compile.</exception>
    public void Check(Bytes source)
    {
        if (!TryCheck(source, TimeSpan.FromSeconds(1)))
            throw new ErrorReplyException("ERR Error compiling script (new function): the script is too large");
    }

    /// <returns>False if compiling might exceed the time limit.</returns>
    /// <exception cref="ErrorReplyException">It does not compile.</exception>
    public bool TryCheck(Bytes source, TimeSpan limit)
    {
        Budget.Start(new RunLimit(limit));
        try
        {
            _cache.Get(source, Budget);
            return true;
        }
        catch (TimeLimitException)
        {
            return false;
        }
    }

    /// <returns>Null if it was cancelled, or if the time limit has passed or would pass during the script's next operation.</returns>
    /// <exception cref="ErrorReplyException">The script does not compile, fails, or exceeds the memory limit.</exception>
    public Reply? Run(
        Bytes source,
        ReadOnlySpan<Bytes> keys,
        ReadOnlySpan<Bytes> args,
        IScriptHost host,
        RunLimit limit
    )
    {
        Budget.Start(limit);
        _host = host;
        try
        {
            // Memory is measured from the stack, and a script can store values in KEYS and ARGV.
            _machine.Push(_globals);
            _globals.Replace(Keys, ToList(keys));
            _globals.Replace(Argv, ToList(args));
            return Replies.ToReply(Execute(source), Budget);
        }
        catch (TimeLimitException)
        {
            return null;
        }
        finally
        {
            _host = null;
            _globals.Replace(Keys, false);
            _globals.Replace(Argv, false);
            _math.Reset();
            _machine.Reset();
            Budget.End();
        }
    }

    private LuaValue Execute(Bytes source)
    {
        try
        {
            return _machine.Invoke(_cache.Get(source, Budget).Bind(_globals));
        }
        catch (LuaException error)
        {
            var position = _machine.Position(1) ?? ScriptCache.ChunkName;
            throw new ErrorReplyException(
                $"{Describe(_machine.ValueOf(error))} script: {Sha(source)}, on @{position}."
            );
        }
    }

    /// <summary>A command's error keeps its code, which clients depend on.</summary>
    private string Describe(LuaValue error) =>
        Replies.ErrorOf(error) is { } reply
            ? Replies.Decode(reply, Budget)
            : $"ERR {Replies.Decode(error.ToText() ?? new("unknown error"), Budget)}";

    private LuaTable ToList(ReadOnlySpan<Bytes> words)
    {
        var list = new LuaTable(Budget, words.Length);
        for (var i = 0; i < words.Length; i++)
        {
            Budget.Allocate(LuaObject.Overhead + words[i].Length);
            list.SetItem(i, new LuaString(words[i]));
        }

        return list;
    }

    private void OpenLibraries(LuaTable globals)
    {
        BaseLibrary.Open(globals);
        globals[Keys] = globals[Argv] = false;
        globals["string"] = ReadOnlyTable(StringLibrary.Open);
        globals["table"] = ReadOnlyTable(TableLibrary.Open);
        globals["unpack"] = _machine.Index(globals["table"], "unpack");
        globals["math"] = ReadOnlyTable(_math.Open);
        globals["bit"] = ReadOnlyTable(BitLibrary.Open);
        globals["cjson"] = ReadOnlyTable(JsonLibrary.Open);
        globals["cmsgpack"] = ReadOnlyTable(MessagePackLibrary.Open);
        globals["redis"] = ReadOnlyTable(new RedisLibrary(words => Host.Call(words)).Open);
        globals.Metatable = ReadOnlyTable(metatable => metatable.Define("__index", RejectUnknownGlobal));
        _machine.StringMetatable = ReadOnlyTable(metatable => metatable["__index"] = globals["string"]);
    }

    private static LuaValue RejectUnknownGlobal(Arguments args) =>
        throw new LuaException($"Script attempted to access nonexistent global variable '{args[1].ToText()}'");

    private LuaTable ReadOnlyTable(Action<LuaTable> fill)
    {
        var table = new LuaTable(Budget);
        fill(table);
        table.IsReadOnly = true;
        return table;
    }
}
