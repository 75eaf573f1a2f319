namespace Failover.Redis.Scripting.Runtime;

/// <summary>An object that counts against a script's memory limit while it is reachable.</summary>
internal abstract class LuaObject
{
    /// <summary>The approximate size of an object without its contents.</summary>
    public const int Overhead = 80;

    public const int ValueSize = 16;

    private static int s_measurements;
    private int _lastMeasurement;

    /// <summary>Returns the total size of the objects that are reachable from the roots.</summary>
    public static long SizeOf(ReadOnlySpan<LuaValue> roots, Budget budget)
    {
        var measurement = Interlocked.Increment(ref s_measurements);
        var pending = new Stack<LuaObject>();
        Action<LuaValue> visit = value =>
        {
            budget.Spend();
            if (value.Reference is LuaObject found && found._lastMeasurement != measurement)
            {
                found._lastMeasurement = measurement;
                pending.Push(found);
            }
        };
        foreach (var root in roots)
            visit(root);
        var size = (long)roots.Length * ValueSize;
        while (pending.TryPop(out var next))
        {
            budget.Spend();
            size += Overhead + next.Measure(visit);
        }

        return size;
    }

    /// <summary>Visits the values that this object refers to, and returns the size of its own contents.</summary>
    protected abstract long Measure(Action<LuaValue> visit);
}

/// <summary>Immutable bytes, shared with requests and replies without copying.</summary>
internal sealed class LuaString(Bytes bytes) : LuaObject
{
    private const int MaxExcerpt = 64 * 1024;

    public LuaString(string latin1)
        : this(new Bytes(Encoding.Latin1.GetBytes(latin1))) { }

    public Bytes Bytes => bytes;
    public ReadOnlySpan<byte> Span => bytes.Span;
    public int Length => bytes.Length;

    /// <summary>The read-only table in which this key was last found, and its index there. Threads replace it as a whole.</summary>
    public Tuple<LuaTable, int>? LastLookup { get; set; }

    public int Hash
    {
        get
        {
            if (field != 0)
                return field;
            var hash = new HashCode();
            hash.AddBytes(Span);
            return field = hash.ToHashCode() | 1;
        }
    }

    /// <param name="contents">The caller fills it before the string is used.</param>
    public static LuaString Create(long length, Budget budget, out Span<byte> contents)
    {
        budget.Allocate(Overhead + length);
        var array = length <= Array.MaxLength ? new byte[length] : throw new LuaException("string length overflow");
        contents = array;
        return new(new Bytes(array));
    }

    public static LuaString Copy(ReadOnlySpan<byte> text, Budget budget)
    {
        var copy = Create(text.Length, budget, out var contents);
        text.CopyTo(contents);
        return copy;
    }

    /// <summary>An excerpt for messages, with one character per byte.</summary>
    public override string ToString() => Encoding.Latin1.GetString(Span[..Math.Min(Length, MaxExcerpt)]);

    protected override long Measure(Action<LuaValue> visit) => Length;
}

internal sealed class Closure(CompiledFunction function, Upvalue[] upvalues) : LuaObject
{
    public CompiledFunction Function => function;
    public Upvalue[] Upvalues => upvalues;

    protected override long Measure(Action<LuaValue> visit)
    {
        visit(function);
        foreach (var upvalue in upvalues)
            visit(upvalue);
        return upvalues.Length * sizeof(long);
    }
}

/// <summary>A captured variable. It stays on the stack until its scope ends.</summary>
internal sealed class Upvalue : LuaObject
{
    public const int Closed = -1;

    public int Slot { get; set; } = Closed;
    public LuaValue Value { get; set; }

    protected override long Measure(Action<LuaValue> visit)
    {
        visit(Value);
        return 0;
    }
}

/// <summary>A library function.</summary>
/// <param name="body">Pushes its results.</param>
/// <param name="captured">The script's values that the body keeps alive.</param>
internal sealed class Builtin(string name, Action<Arguments> body, params LuaValue[] captured) : LuaObject
{
    public string Name => name;
    public Action<Arguments> Body => body;

    protected override long Measure(Action<LuaValue> visit)
    {
        Array.ForEach(captured, visit);
        return 2 * Overhead;
    }
}
