using System.Globalization;
using System.Text.RegularExpressions;
using Lua;
using Lua.Standard;
using static Failover.Node.Redis.Scripting.LuaLibraries;

namespace Failover.Node.Redis.Scripting;

/// <summary>Lua's own libraries as scripts for Redis expect them: those of Lua 5.1, on bytes. The interpreter has those of 5.2, on text.</summary>
internal static partial class LuaDialect
{
    /// <summary>As in Lua 5.1.</summary>
    private const int DeepestCallback = 200;

    /// <summary>A place for an argument of <c>string.format</c>, or <c>%%</c>.</summary>
    [GeneratedRegex("%[-+ #0-9.]*.")]
    private static partial Regex Placeholder { get; }

    /// <param name="seed">Of <c>math.random</c>.</param>
    public static void Open(LuaState lua, int seed)
    {
        lua.OpenBasicLibrary();
        lua.OpenMathLibrary();
        lua.OpenStringLibrary();
        lua.OpenTableLibrary();
        var globals = lua.Environment;
        foreach (var outside in (string[])["dofile", "loadfile", "print"])
            globals[outside] = LuaValue.Nil;
        var table = globals["table"].Read<LuaTable>();
        globals["unpack"] = table["unpack"];
        globals["loadstring"] = globals["load"];
        table["getn"] = globals["rawlen"];
        table["maxn"] = Function(
            lua,
            args =>
                args[0]
                    .Read<LuaTable>()
                    .Select(m => m.Key.Type == LuaValueType.Number ? m.Key.Read<double>() : 0)
                    .Append(0)
                    .Max()
        );
        AdaptProtectedCall(lua);
        AdaptMath(lua, globals["math"].Read<LuaTable>(), new Random(seed));
        var strings = globals["string"].Read<LuaTable>();
        AdaptStrings(lua, strings);
        LimitNesting(lua, (strings, "gsub"), (table, "sort"), (globals, "tostring"));
    }

    /// <summary>These call the script back. An endless recursion through them would keep the interpreter busy far beyond the script's time.</summary>
    private static void LimitNesting(LuaState lua, params (LuaTable Library, string Name)[] functions)
    {
        var depth = 0;
        foreach (var (library, name) in functions)
        {
            var function = library[name];
            library[name] = new LuaFunction(
                async (context, cancellation) =>
                {
                    try
                    {
                        return ++depth > DeepestCallback
                            ? throw new LuaRuntimeException(lua, "C stack overflow", 1)
                            : context.Return(
                                await context.State.CallAsync(function, context.Arguments.ToArray(), cancellation)
                            );
                    }
                    finally
                    {
                        depth--;
                    }
                }
            );
        }
    }

    /// <summary>A command's error is caught as its text, which scripts search and pass on.</summary>
    private static void AdaptProtectedCall(LuaState lua)
    {
        var pcall = lua.Environment["pcall"];
        lua.Environment["pcall"] = new LuaFunction(
            async (context, cancellation) =>
            {
                var results = await context.State.CallAsync(pcall, context.Arguments.ToArray(), cancellation);
                if (results is [var ended, var error] && !ended.ToBoolean() && LuaValues.ErrorOf(error) is not null)
                    results[1] = error.Read<LuaTable>()["err"];
                return context.Return(results);
            }
        );
    }

    private static void AdaptMath(LuaState lua, LuaTable math, Random random)
    {
        math["mod"] = math["fmod"];
        math["log10"] = Function(lua, args => Math.Log10(LuaValues.ToNumber(args[0])));
        math["randomseed"] = Function(
            lua,
            args =>
            {
                random = new Random(LuaValues.ToNumber(args[0]).GetHashCode());
                return LuaValue.Nil;
            }
        );
        math["random"] = Function(
            lua,
            args =>
                Array.ConvertAll(args, arg => (long)LuaValues.ToNumber(arg)) switch
                {
                    [] => random.NextDouble(),
                    [>= 1 and var most] => random.NextInt64(most) + 1,
                    [var least, var most] when least <= most => random.NextInt64(least - 1, most) + 1,
                    _ => throw new ErrorReplyException("ERR bad argument to 'random' (interval is empty)"),
                }
        );
    }

    private static void AdaptStrings(LuaState lua, LuaTable strings)
    {
        // Other bytes than those of ASCII are parts of characters.
        strings["lower"] = Function(
            lua,
            args => string.Concat(TextOf(args[0]).Select(c => char.IsAscii(c) ? char.ToLowerInvariant(c) : c))
        );
        strings["upper"] = Function(
            lua,
            args => string.Concat(TextOf(args[0]).Select(c => char.IsAscii(c) ? char.ToUpperInvariant(c) : c))
        );
        foreach (var name in (string[])["byte", "find", "gmatch", "gsub", "len", "match", "reverse", "sub"])
            Prepare(name, _ => { });
        Prepare("rep", args => args[1] = Math.Max(0, Math.Truncate(LuaValues.ToNumber(args[1]))));
        Prepare("format", CutFractions);
        strings["gfind"] = strings["gmatch"];

        // Each of them takes a number for its text.
        void Prepare(string name, Action<LuaValue[]> change)
        {
            var function = strings[name];
            strings[name] = new LuaFunction(
                async (context, cancellation) =>
                {
                    var args = context.Arguments.ToArray();
                    if (args is [{ Type: LuaValueType.Number }, ..])
                        args[0] = TextOf(args[0]);
                    if (args.Length > 1)
                        change(args);
                    return context.Return(await context.State.CallAsync(function, args, cancellation));
                }
            );
        }
    }

    /// <summary><c>%d</c> and its like take any number.</summary>
    private static void CutFractions(LuaValue[] args)
    {
        var kinds = Placeholder.Matches(TextOf(args[0])).Select(found => found.Value[^1]).Where(kind => kind != '%');
        foreach (var (i, kind) in kinds.Take(args.Length - 1).Index())
        {
            if (kind is 'd' or 'i' or 'x' or 'X' or 'c' && args[i + 1].TryRead<double>(out var number))
                args[i + 1] = Math.Truncate(number);
        }
    }

    private static string TextOf(LuaValue value) =>
        value.Type switch
        {
            LuaValueType.String => value.Read<string>(),
            LuaValueType.Number => value.Read<double>().ToString("g14", CultureInfo.InvariantCulture),
            _ => throw new ErrorReplyException($"ERR string expected, got {value.TypeToString()}"),
        };
}
