using System.Runtime.CompilerServices;
using Lua.Runtime;

namespace Failover.Redis.Scripting.Runtime;

// Operators, with their coercions and metamethods.
internal sealed partial class Machine
{
    private const int MaxMetatableChain = 100;

    public LuaTable? MetatableOf(LuaValue value) => value.AsString is null ? value.AsTable?.Metatable : StringMetatable;

    public LuaValue Metamethod(LuaValue value, LuaValue name) => MetatableOf(value)?[name] ?? default;

    public LuaValue Index(LuaValue target, LuaValue key)
    {
        for (var i = 0; i < MaxMetatableChain; i++)
        {
            if (target.AsTable?[key] is { IsNil: false } value)
                return value;
            var handler = Metamethod(target, Events.Index);
            if (handler.IsNil)
                return target.AsTable is null ? throw TypeError("index", target) : LuaValue.Nil;
            if (handler.Reference is Closure or Builtin)
                return Invoke(handler, target, key);
            target = handler;
        }

        throw new LuaException("loop in gettable");
    }

    public bool AreRawEqual(LuaValue left, LuaValue right)
    {
        Budget.Spend((left.AsString?.Length ?? 0) / 8);
        return left.Equals(right);
    }

    public bool IsLess(LuaValue left, LuaValue right, bool orEqual = false)
    {
        if (left.IsNumber && right.IsNumber)
            return orEqual ? left.Number <= right.Number : left.Number < right.Number;
        if (left.AsString is { } first && right.AsString is { } second)
        {
            Budget.Spend(first.Length / 8);
            return first.Bytes.CompareTo(second.Bytes) < (orEqual ? 1 : 0);
        }

        return Dispatch(orEqual ? Events.LessOrEqual : Events.Less, left, right)?.IsTruthy
            ?? (orEqual ? !Dispatch(Events.Less, right, left)?.IsTruthy : null)
            ?? throw OrderError(left.TypeName, right.TypeName);
    }

    private void Assign(LuaValue target, LuaValue key, LuaValue value)
    {
        for (var i = 0; i < MaxMetatableChain; i++)
        {
            var handler = Metamethod(target, Events.NewIndex);
            if (target.AsTable is { } table && (handler.IsNil || !table[key].IsNil))
            {
                table[key] = value;
                return;
            }

            if (handler.Reference is Closure or Builtin)
            {
                Invoke(handler, target, key, value);
                return;
            }

            target = handler.IsNil ? throw TypeError("index", target) : handler;
        }

        throw new LuaException("loop in settable");
    }

    private bool AreEqual(LuaValue left, LuaValue right) =>
        AreRawEqual(left, right)
        || (
            left.AsTable is not null
            && right.AsTable is not null
            && Dispatch(Events.Equal, left, right) is { IsTruthy: true }
        );

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private LuaValue Calculate(OpCode operation, LuaValue left, LuaValue right)
    {
        if (!left.IsNumber || !right.IsNumber)
            return CoerceAndCalculate(operation, left, right);
        var (x, y) = (left.Number, right.Number);
        return operation switch
        {
            OpCode.Add => x + y,
            OpCode.Sub => x - y,
            OpCode.Mul => x * y,
            OpCode.Div => x / y,
            // Integer division is much faster than fmod.
            OpCode.Mod when x is >= 0 and < 1e18 && y >= 1 && double.IsInteger(x) && double.IsInteger(y) => (long)x
                % (long)y,
            OpCode.Mod => x % y is var rest && rest * y < 0 ? rest + y : rest + 0.0,
            OpCode.Pow => Math.Pow(x, y),
            _ => 0 - x,
        };
    }

    private LuaValue CoerceAndCalculate(OpCode operation, LuaValue left, LuaValue right) =>
        (left.ToNumber(Budget), right.ToNumber(Budget)) switch
        {
            ({ } x, { } y) => Calculate(operation, x, y),
            var (x, _) => Dispatch(Events.Arithmetic[operation - OpCode.Add], left, right)
                ?? throw TypeError("perform arithmetic on", x is null ? left : right),
        };

    private LuaValue LengthOf(LuaValue value) =>
        value.AsString is { } text
            ? text.Length
            : Dispatch(Events.Length, value, value)
                ?? (LuaValue)(value.AsTable ?? throw TypeError("get length of", value)).Length;

    private LuaValue Concatenate(int first, int last)
    {
        while (last > first)
        {
            var from = last + 1;
            while (from > first && IsText(_stack[from - 1]))
                from--;
            var (left, right) = (_stack[last - 1], _stack[last]);
            var joined =
                from < last
                    ? Join(_stack.AsSpan(from..(last + 1)))
                    : Dispatch(Events.Concat, left, right)
                        ?? throw TypeError("concatenate", IsText(left) ? right : left);
            last = Math.Min(from, last - 1);
            _stack[last] = joined;
        }

        return _stack[first];

        static bool IsText(LuaValue value) => value.IsNumber || value.AsString is not null;
    }

    /// <param name="parts">Strings and numbers only.</param>
    private LuaValue Join(Span<LuaValue> parts)
    {
        var length = 0L;
        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = parts[i].ToText();
            length += parts[i].AsString!.Length;
        }

        var joined = LuaString.Create(length, Budget, out var rest);
        foreach (var part in parts)
        {
            part.AsString!.Span.CopyTo(rest);
            rest = rest[part.AsString.Length..];
        }

        return joined;
    }

    /// <returns>Null if neither operand has the metamethod.</returns>
    private LuaValue? Dispatch(LuaValue name, LuaValue left, LuaValue right)
    {
        var handler = Metamethod(left, name) is { IsNil: false } own ? own : Metamethod(right, name);
        return handler.IsNil ? default(LuaValue?) : Invoke(handler, left, right);
    }

    private static LuaException OrderError(string left, string right) =>
        new(left == right ? $"attempt to compare two {left} values" : $"attempt to compare {left} with {right}");

    private LuaException TypeError(string action, LuaValue value)
    {
        var frame = _frames[_depth - 1];
        var function = ClosureOf(frame).Function;
        var i = function.Prototype.Code[frame.Pc - 1];
        int[] operands = i.OpCode switch
        {
            OpCode.Call or OpCode.TailCall or OpCode.SetTable => [i.A],
            OpCode.GetTable or OpCode.Self or OpCode.Len or OpCode.Unm => [i.B],
            (>= OpCode.Add and <= OpCode.Pow) or OpCode.Concat => [i.B, i.C],
            _ => [],
        };
        var variable = operands
            .Where(register =>
                register < Instruction.BitRK && _stack[frame.Base + register].Reference == value.Reference
            )
            .Select(register => function.Describe(register, frame.Pc - 1))
            .FirstOrDefault();
        return new($"attempt to {action} a {value.TypeName} value{(variable is null ? "" : $" ({variable})")}");
    }

    private static class Events
    {
        public static readonly LuaValue Index = "__index";
        public static readonly LuaValue NewIndex = "__newindex";
        public static readonly LuaValue Call = "__call";
        public static readonly LuaValue Equal = "__eq";
        public static readonly LuaValue Less = "__lt";
        public static readonly LuaValue LessOrEqual = "__le";
        public static readonly LuaValue Length = "__len";
        public static readonly LuaValue Concat = "__concat";

        /// <summary>In the order of the opcodes.</summary>
        public static readonly LuaValue[] Arithmetic = ["__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm"];
    }
}
