namespace Failover.Redis.Scripting.Runtime;

/// <summary>Executes bytecode within a <see cref="Runtime.Budget"/>, on one thread at a time. This part manages the stack and calls.</summary>
/// <remarks>
/// LuaCSharp's own virtual machine cannot enforce the limits: it has no allocation hook, concatenation and library calls are
/// uninterruptible, and tables cannot be read-only.
/// </remarks>
internal sealed partial class Machine
{
    private const int AllResults = -1;
    private const int InitialSlots = 256;
    private const int MaxSlots = 1_000_000;
    private const int MaxNativeDepth = 200;

    /// <summary>Ordered by slot.</summary>
    private readonly List<Upvalue> _openUpvalues = [];
    private LuaValue[] _stack = new LuaValue[InitialSlots];
    private Frame[] _frames = new Frame[InitialSlots];
    private int _usedSlots;
    private int _depth;
    private int _nativeDepth;

    public Machine(long memoryBytes) => Budget = new(memoryBytes, Measure);

    public Budget Budget { get; }
    public LuaTable? StringMetatable { get; set; }

    /// <summary>The first free slot of the stack.</summary>
    public int Top { get; private set; }

    public ref LuaValue this[int slot] => ref _stack[slot];

    public void Push(LuaValue value)
    {
        Budget.Spend();
        SetTop(Top + 1);
        _stack[Top - 1] = value;
    }

    /// <summary>Calls the first value with the others, and returns the first result.</summary>
    public LuaValue Invoke(params ReadOnlySpan<LuaValue> values)
    {
        var slot = Top;
        foreach (var value in values)
            Push(value);
        return InvokeAt(slot);
    }

    /// <summary>Pops and calls the function in a slot with the values above it, and returns the first result.</summary>
    public LuaValue InvokeAt(int slot)
    {
        Call(slot, 1);
        return _stack[Top = slot];
    }

    /// <summary>Replaces the function in a slot, and the arguments above it, with its results.</summary>
    public void Call(int slot, int results = AllResults)
    {
        Budget.Descend();
        if (++_nativeDepth > MaxNativeDepth)
            throw new LuaException("C stack overflow");
        if (Enter(slot, results))
        {
            for (var depth = _depth; _depth >= depth; )
                Execute();
        }

        _nativeDepth--;
    }

    /// <summary>Like <see cref="Call"/>, but a Lua error becomes the only result.</summary>
    public bool TryCall(int slot)
    {
        var saved = (_depth, _nativeDepth);
        LuaValue error;
        try
        {
            Call(slot);
            return true;
        }
        catch (LuaException raised)
        {
            error = ValueOf(raised);
        }

        // An exception costs as much as thousands of instructions.
        Budget.CheckClock();
        CloseUpvalues(slot);
        (_depth, _nativeDepth) = saved;
        (_stack[slot], Top) = (error, slot + 1);
        return false;
    }

    /// <summary>Adds the position to an error that was just caught, while the call frames are still in place.</summary>
    public LuaValue ValueOf(LuaException error) =>
        error.Value.AsString is not null && Position(error.Level) is { } position
            ? Join([$"{position}: ", error.Value])
            : error.Value;

    /// <summary>The chunk and line of a call frame; level 1 is the innermost.</summary>
    public string? Position(int level)
    {
        if (level < 1 || level > _depth)
            return null;
        var frame = _frames[_depth - level];
        var prototype = ClosureOf(frame).Function.Prototype;
        return $"{prototype.ChunkName[1..]}:{prototype.LineInfo[Math.Max(0, frame.Pc - 1)]}";
    }

    /// <summary>Releases everything that a run left behind, however it ended.</summary>
    public void Reset()
    {
        if (_stack.Length > InitialSlots)
            (_stack, _frames) = (new LuaValue[InitialSlots], new Frame[InitialSlots]);
        else
            _stack.AsSpan(0, _usedSlots).Clear();
        _openUpvalues.Clear();
        Top = _usedSlots = _depth = _nativeDepth = 0;
    }

    /// <returns>True if a frame was pushed; false if the callee was a library function, which has already returned.</returns>
    private bool Enter(int slot, int results)
    {
        if (_stack[slot].Reference is not (Closure or Builtin))
            InsertCallHandler(slot);
        var count = Top - slot - 1;
        if (_stack[slot].Reference is Builtin builtin)
        {
            // Covers a small result, such as a formatted number.
            Budget.Allocate(2 * LuaObject.Overhead);
            var (first, reserved) = (Top, Budget.Reserved);
            builtin.Body(new(this, builtin, slot + 1, count));
            Budget.Reserved = reserved;
            Move(first, Top - first, slot, results);
            return false;
        }

        var frame = new Frame(slot, slot + 1, results);
        var prototype = ClosureOf(frame).Function.Prototype;
        // Extra arguments stay below the registers.
        if (prototype.HasVariableArguments)
            frame.Base = Top;
        Move(slot + 1, count, frame.Base, prototype.ParameterCount);
        SetTop(frame.Base + prototype.MaxStackSize);
        if (_depth == _frames.Length)
            Array.Resize(ref _frames, 2 * _depth);
        _frames[_depth++] = frame;
        return true;
    }

    private void InsertCallHandler(int slot)
    {
        var handler = Metamethod(_stack[slot], Events.Call);
        if (handler.Reference is not (Closure or Builtin))
            throw TypeError("call", _stack[slot]);
        Move(slot, Top - slot, slot + 1, AllResults);
        _stack[slot] = handler;
    }

    /// <summary>Copies values, truncated or padded with nil, and sets the top after them.</summary>
    private void Move(int from, int count, int to, int wanted)
    {
        if (wanted == AllResults)
            wanted = count;
        count = Math.Min(count, wanted);
        Budget.Spend(wanted);
        SetTop(to + wanted);
        if (count == 1)
            _stack[to] = _stack[from];
        else if (count > 0)
            Array.Copy(_stack, from, _stack, to, count);
        for (var i = count; i < wanted; i++)
            _stack[to + i] = default;
    }

    private void SetTop(int top)
    {
        if (top > _stack.Length)
            Grow(top);
        (Top, _usedSlots) = (top, Math.Max(top, _usedSlots));
    }

    private void Grow(int slots)
    {
        if (slots > MaxSlots)
            throw new LuaException("stack overflow");
        var size = Math.Min(MaxSlots, 2 * slots);
        Budget.Allocate((size - _stack.Length) * LuaObject.ValueSize);
        Array.Resize(ref _stack, size);
    }

    private Closure Instantiate(CompiledFunction function, Closure parent, int registers)
    {
        var captures = function.Prototype.UpValues;
        Budget.Allocate(LuaObject.Overhead * (1 + captures.Length));
        var upvalues = new Upvalue[captures.Length];
        for (var i = 0; i < captures.Length; i++)
            upvalues[i] = captures[i].IsLocal
                ? Capture(registers + captures[i].Index)
                : parent.Upvalues[captures[i].Index];
        return new(function, upvalues);
    }

    private Upvalue Capture(int slot)
    {
        var at = _openUpvalues.Count;
        while (at > 0 && _openUpvalues[at - 1].Slot >= slot)
            at--;
        if (at == _openUpvalues.Count || _openUpvalues[at].Slot != slot)
            _openUpvalues.Insert(at, new() { Slot = slot });
        return _openUpvalues[at];
    }

    private void CloseUpvalues(int fromSlot)
    {
        while (_openUpvalues is [.., var last] && last.Slot >= fromSlot)
        {
            (last.Value, last.Slot) = (_stack[last.Slot], Upvalue.Closed);
            _openUpvalues.RemoveAt(_openUpvalues.Count - 1);
        }
    }

    private long Measure()
    {
        // Dead slots would keep memory alive that is not counted.
        _stack.AsSpan(Top.._usedSlots).Clear();
        return LuaObject.SizeOf(_stack.AsSpan(0, Top), Budget);
    }

    // A frame's slot holds its closure until the frame is popped.
    private Closure ClosureOf(in Frame frame) => (Closure)_stack[frame.Slot].Reference!;

    /// <param name="Slot">Holds the closure, and later the results.</param>
    /// <param name="Base">The slot of register 0.</param>
    /// <param name="Pc">The next instruction.</param>
    private record struct Frame(int Slot, int Base, int Results, int Pc = 0);
}
