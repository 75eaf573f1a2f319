using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The global functions of Lua 5.1 and 5.2, without access to files or the console.</summary>
internal static class BaseLibrary
{
    private static readonly LuaValue ToStringEvent = "__tostring";
    private static readonly LuaValue Protection = "__metatable";

    public static void Open(LuaTable globals)
    {
        globals["_G"] = globals;
        globals["_VERSION"] = "Lua 5.2";
        globals.Define("type", args => args.Any(0).TypeName);
        globals.Define("tostring", args => Display(args.Machine, args.Any(0)));
        globals.Define("tonumber", args => ToNumber(args) is { } number ? number : LuaValue.Nil);
        globals.Define("rawequal", args => args.Machine.AreRawEqual(args.Any(0), args.Any(1)));
        globals.Define("rawlen", args => args[0].AsString?.Length ?? args.Table(0).Length);
        globals.Define("rawget", args => args.Table(0)[args.Any(1)]);
        globals.Define("rawset", RawSet);
        globals.Define("getmetatable", args =>
            args.Machine.Metamethod(args.Any(0), Protection) is { IsNil: false } mask
                ? mask
                : args.Machine.MetatableOf(args[0])
        );
        globals.Define("setmetatable", SetMetatable);
        // The garbage collector is shared with the node, so scripts don't control it.
        globals.Define("collectgarbage", _ => 0);
        globals.Define("error", args => throw new LuaException(args[0], args.Integer(1, 1)));
        globals.DefineMany("assert", Assert);
        globals.DefineMany("pcall", args => ProtectedCall(args, hasHandler: false));
        globals.DefineMany("xpcall", args => ProtectedCall(args, hasHandler: true));
        globals.DefineMany("select", Select);
        globals.DefineMany("load", args => Load(args, globals));
        globals["loadstring"] = globals["load"];
        globals.DefineMany("next", Next);
        globals.DefineMany("pairs", Iteration("__pairs", globals["next"], LuaValue.Nil));
        globals.DefineMany("ipairs", Iteration("__ipairs", new Builtin("ipairs", NextItem), 0));
    }

    /// <summary>Implements <c>tostring</c>.</summary>
    public static LuaValue Display(Machine machine, LuaValue value)
    {
        if (value.ToText() is { } text)
            return text;
        if (machine.Metamethod(value, ToStringEvent) is { IsNil: false } handler)
            return machine.Invoke(handler, value);
        if (value.IsBoolean)
            return value.IsTruthy ? "true" : "false";
        return value.IsNil ? "nil" : $"{value.TypeName}: 0x{value.GetHashCode():x8}";
    }

    private static double? ToNumber(Arguments args) =>
        args.Integer(1, 10) switch
        {
            10 => args.Any(0).ToNumber(args.Budget),
            >= 2 and <= 36 and var radix => Numbers.Parse(args.String(0).Span, args.Budget, radix),
            _ => throw args.Bad(1, "base out of range"),
        };

    private static LuaValue RawSet(Arguments args)
    {
        args.Table(0)[args.Any(1)] = args.Any(2);
        return args[0];
    }

    private static LuaValue SetMetatable(Arguments args)
    {
        if (!args.Machine.Metamethod(args[0], Protection).IsNil)
            throw new LuaException("cannot change a protected metatable");
        args.Table(0).Metatable = args.Any(1).IsNil ? null : args.Table(1);
        return args[0];
    }

    private static void Assert(Arguments args)
    {
        if (!args.Any(0).IsTruthy)
            throw new LuaException(args[1].IsNil ? "assertion failed!" : args[1]);
        args.ReturnFrom(0);
    }

    private static void ProtectedCall(Arguments args, bool hasHandler)
    {
        var (machine, slot) = (args.Machine, args.Machine.Top + 1);
        args.Return(true, args.Any(0));
        args.ReturnFrom(hasHandler ? 2 : 1);
        if (machine.TryCall(slot))
            return;
        machine[slot - 1] = false;
        if (hasHandler)
        {
            machine.Push(machine[slot]);
            machine[slot] = args[1];
            machine.TryCall(slot);
        }
        // As in Redis, pcall yields the text of a command's error.
        else if (Replies.ErrorOf(machine[slot]) is { } text)
            machine[slot] = text;
    }

    private static void Select(Arguments args)
    {
        if (args[0].AsString is { Span: [(byte)'#'] })
        {
            args.Return(args.Count - 1);
            return;
        }

        var first = args.Integer(0) is var index && index < 0 ? args.Count + index : index;
        args.ReturnFrom(first >= 1 ? first : throw args.Bad(0, "index out of range"));
    }

    /// <summary>Accepts source text only: bytecode is not verified.</summary>
    private static void Load(Arguments args, LuaTable globals)
    {
        var source = args[0].ToText() ?? ReadPieces(args);
        try
        {
            var name = args[1].AsString?.ToString().TrimStart('=', '@') ?? "[string]";
            args.Budget.Allocate(1024 + 2 * name.Length);
            args.Return(CompiledFunction.Compile(source.Span, name, args.Budget).Bind(args[3].AsTable ?? globals));
        }
        catch (LuaException error)
        {
            args.Return(LuaValue.Nil, error.Value);
        }
    }

    private static LuaString ReadPieces(Arguments args)
    {
        var source = new StringBuffer(args.Budget);
        while (args.Machine.Invoke(args[0]).AsString is { Length: > 0 } piece)
            source.Append(piece.Span);
        return source.Build();
    }

    private static Action<Arguments> Iteration(LuaValue metamethod, LuaValue next, LuaValue start) =>
        args =>
        {
            if (args.Machine.Metamethod(args[0], metamethod) is { IsNil: false } handler)
            {
                args.Return(handler, args[0]);
                args.Machine.Call(args.Machine.Top - 2, 3);
            }
            else
                args.Return(next, args.Table(0), start);
        };

    private static void Next(Arguments args)
    {
        var key = args[1];
        if (args.Table(0).Next(ref key, out var value))
            args.Return(key, value);
        else
            args.Return(LuaValue.Nil);
    }

    private static void NextItem(Arguments args)
    {
        var index = args.Number(1) + 1;
        if (args.Table(0)[index] is { IsNil: false } value)
            args.Return(index, value);
    }
}
