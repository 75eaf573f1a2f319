using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>Defines library functions.</summary>
internal static class Library
{
    /// <summary>Defines a function with one result.</summary>
    public static void Define(this LuaTable library, string name, Func<Arguments, LuaValue> body) =>
        library.DefineMany(name, args => args.Machine.Push(body(args)));

    /// <summary>Defines a function that pushes any number of results.</summary>
    public static void DefineMany(this LuaTable library, string name, Action<Arguments> body) =>
        library[name] = new Builtin(name, body);
}
