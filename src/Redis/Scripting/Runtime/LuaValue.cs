namespace Failover.Redis.Scripting.Runtime;

/// <summary>Nil (the default), a boolean, a number or a <see cref="LuaObject"/>. Equality is raw equality.</summary>
internal readonly struct LuaValue(object? reference, double number = 0) : IEquatable<LuaValue>
{
    private static readonly object NumberTag = new();
    private static readonly object TrueTag = new();
    private static readonly object FalseTag = new();

    public static LuaValue Nil => default;

    public object? Reference => reference;
    public double Number => number;
    public bool IsNil => reference is null;
    public bool IsNumber => reference == NumberTag;
    public bool IsBoolean => reference == TrueTag || reference == FalseTag;
    public bool IsTruthy => reference is not null && reference != FalseTag;
    public LuaString? AsString => reference as LuaString;
    public LuaTable? AsTable => reference as LuaTable;

    public string TypeName =>
        reference switch
        {
            null => "nil",
            LuaString => "string",
            LuaTable => "table",
            Closure or Builtin => "function",
            _ when IsNumber => "number",
            _ => IsBoolean ? "boolean" : "userdata",
        };

    public static implicit operator LuaValue(double value) => new(NumberTag, value);

    public static implicit operator LuaValue(bool value) => new(value ? TrueTag : FalseTag);

    public static implicit operator LuaValue(LuaObject? value) => new(value);

    /// <summary>For short text only: no budget is charged.</summary>
    public static implicit operator LuaValue(string text) => new LuaString(text);

    /// <summary>Coerces a number to a string; null for other types.</summary>
    public LuaString? ToText() => IsNumber ? new LuaString(Numbers.ToBytes(number, maxPlain: 1e15 - 1)) : AsString;

    /// <summary>Coerces a numeric string to a number; null for other values.</summary>
    public double? ToNumber(Budget budget) =>
        IsNumber ? number
        : AsString is { } text ? Numbers.Parse(text.Span, budget)
        : null;

    public bool Equals(LuaValue other) =>
        reference == other.Reference
            ? number == other.Number
            : AsString is { } text && other.AsString is { } otherText && text.Bytes.Equals(otherText.Bytes);

    public override bool Equals(object? obj) => obj is LuaValue other && Equals(other);

    /// <summary>Seeded per process, so that a script cannot choose keys that collide.</summary>
    public override int GetHashCode()
    {
        if (!IsNumber)
            return AsString?.Hash ?? reference?.GetHashCode() ?? 0;
        var bits = number == 0 ? 0 : BitConverter.DoubleToInt64Bits(number);
        return HashCode.Combine((int)bits, (int)(bits >> 32));
    }
}
