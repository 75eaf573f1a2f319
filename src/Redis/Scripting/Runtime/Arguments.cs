namespace Failover.Redis.Scripting.Runtime;

/// <summary>The arguments of a library call, counted from 0. Missing arguments are nil.</summary>
internal readonly struct Arguments(Machine machine, Builtin function, int start, int count)
{
    public Machine Machine => machine;
    public Budget Budget => machine.Budget;
    public int Count => count;

    public LuaValue this[int i] => i < count ? machine[start + i] : default;

    public LuaValue Any(int i) => i < count ? this[i] : throw Bad(i, "value expected");

    public double Number(int i) => this[i].ToNumber(Budget) ?? throw Expected(i, "number");

    /// <summary>Truncates and saturates.</summary>
    public int Integer(int i, int? fallback = null) => this[i].IsNil && fallback is { } value ? value : (int)Number(i);

    public LuaString String(int i) =>
        this[i].AsString ?? (this[i].IsNumber ? new(Numbers.Format(this[i].Number)) : throw Expected(i, "string"));

    public LuaTable Table(int i) => this[i].AsTable ?? throw Expected(i, "table");

    /// <summary>Appends to the results.</summary>
    public void Return(params ReadOnlySpan<LuaValue> values)
    {
        foreach (var value in values)
            machine.Push(value);
    }

    /// <summary>Appends the arguments from an index on to the results.</summary>
    public void ReturnFrom(int first)
    {
        for (var i = first; i < count; i++)
            machine.Push(this[i]);
    }

    public LuaException Bad(int i, string reason) => new($"bad argument #{i + 1} to '{function.Name}' ({reason})");

    public LuaException Expected(int i, string type) =>
        Bad(i, $"{type} expected, got {(i < count ? this[i].TypeName : "no value")}");
}
