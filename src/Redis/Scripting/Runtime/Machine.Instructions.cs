using System.Diagnostics;
using System.Runtime.CompilerServices;
using Lua.Runtime;

namespace Failover.Redis.Scripting.Runtime;

// The instruction set is that of Lua 5.2 (lopcodes.h).
internal sealed partial class Machine
{
    /// <summary>Runs the innermost frame until it returns or calls a Lua function. Lua calls therefore use no native stack.</summary>
    private void Execute()
    {
        var frame = _frames[_depth - 1];
        var closure = ClosureOf(frame);
        var (prototype, constants) = (closure.Function.Prototype, closure.Function.Constants);
        var code = prototype.Code;
        var (registers, pc) = (frame.Base, frame.Pc);
        while (true)
        {
            Budget.Spend();
            var i = code[pc++];
            _frames[_depth - 1].Pc = pc;
            var a = registers + i.A;
            // The end of a variable number of values that the previous instruction produced.
            var top = Top;
            Top = registers + prototype.MaxStackSize;

            // `break` stores the result in register A; `continue` stores nothing.
            LuaValue result;
            switch (i.OpCode)
            {
                case OpCode.Move:
                    result = _stack[registers + i.B];
                    break;
                case OpCode.LoadK:
                    result = constants[i.Bx];
                    break;
                case OpCode.LoadKX:
                    result = constants[code[pc++].Ax];
                    break;
                case OpCode.LoadBool:
                    result = i.B != 0;
                    pc += i.C;
                    break;
                case OpCode.LoadNil:
                    _stack.AsSpan(a, i.B + 1).Clear();
                    continue;
                case OpCode.GetUpVal:
                    result = Read(closure.Upvalues[i.B]);
                    break;
                case OpCode.SetUpVal:
                    Write(closure.Upvalues[i.B], _stack[a]);
                    continue;
                case OpCode.GetTabUp:
                    result = Index(Read(closure.Upvalues[i.B]), Operand(i.C));
                    break;
                case OpCode.SetTabUp:
                    Assign(Read(closure.Upvalues[i.A]), Operand(i.B), Operand(i.C));
                    continue;
                case OpCode.GetTable:
                    result = Index(Operand(i.B), Operand(i.C));
                    break;
                case OpCode.SetTable:
                    Assign(_stack[a], Operand(i.B), Operand(i.C));
                    continue;
                case OpCode.NewTable:
                    result = new LuaTable(Budget);
                    break;
                case OpCode.Self:
                    result = Index(Operand(i.B), Operand(i.C));
                    _stack[a + 1] = Operand(i.B);
                    break;
                case OpCode.Add or OpCode.Sub or OpCode.Mul or OpCode.Div or OpCode.Mod or OpCode.Pow:
                    result = Calculate(i.OpCode, Operand(i.B), Operand(i.C));
                    break;
                case OpCode.Unm:
                    result = Calculate(i.OpCode, Operand(i.B), Operand(i.B));
                    break;
                case OpCode.Not:
                    result = !Operand(i.B).IsTruthy;
                    break;
                case OpCode.Len:
                    result = LengthOf(Operand(i.B));
                    break;
                case OpCode.Concat:
                    result = Concatenate(registers + i.B, registers + i.C);
                    break;
                case OpCode.Jmp:
                    pc += i.SBx;
                    if (i.A != 0)
                        CloseUpvalues(a - 1);
                    continue;
                case OpCode.Eq:
                    if (AreEqual(Operand(i.B), Operand(i.C)) != (i.A != 0))
                        pc++;
                    continue;
                case OpCode.Lt or OpCode.Le:
                    if (IsLess(Operand(i.B), Operand(i.C), orEqual: i.OpCode == OpCode.Le) != (i.A != 0))
                        pc++;
                    continue;
                case OpCode.Test or OpCode.TestSet:
                    result = i.OpCode == OpCode.Test ? _stack[a] : Operand(i.B);
                    if (result.IsTruthy == (i.C != 0))
                        break;
                    pc++;
                    continue;
                case OpCode.TailCall when _stack[a].Reference is Closure:
                    Leave(a, i.B == 0 ? top - a : i.B, AllResults);
                    Enter(frame.Slot, frame.Results);
                    return;
                case OpCode.Call or OpCode.TailCall:
                    Top = i.B == 0 ? top : a + i.B;
                    if (Enter(a, i.C - 1))
                        return;
                    continue;
                case OpCode.Return:
                    Leave(a, i.B == 0 ? top - a : i.B - 1, frame.Results);
                    return;
                case OpCode.ForPrep:
                    CoerceLoopValue(a, "initial value");
                    CoerceLoopValue(a + 1, "limit");
                    CoerceLoopValue(a + 2, "step");
                    result = _stack[a].Number - _stack[a + 2].Number;
                    pc += i.SBx;
                    break;
                case OpCode.ForLoop:
                    var (limit, step) = (_stack[a + 1].Number, _stack[a + 2].Number);
                    _stack[a + 3] = result = _stack[a].Number + step;
                    if (step > 0 ? result.Number <= limit : limit <= result.Number)
                        pc += i.SBx;
                    break;
                case OpCode.TForCall:
                    Move(a, 3, a + 3, AllResults);
                    if (Enter(a + 3, i.C))
                        return;
                    continue;
                case OpCode.TForLoop:
                    result = _stack[a + 1];
                    if (!result.IsNil)
                        pc += i.SBx;
                    break;
                case OpCode.SetList:
                    Top = i.B == 0 ? top : a + i.B + 1;
                    FillList(a, ((i.C == 0 ? code[pc++].Ax : i.C) - 1) * Instruction.ListItemsPerFlush);
                    continue;
                case OpCode.Closure:
                    result = Instantiate(closure.Function.Children[i.Bx], closure, registers);
                    break;
                case OpCode.VarArg:
                    var extra = frame.Slot + 1 + prototype.ParameterCount;
                    Move(extra, Math.Max(0, registers - extra), a, i.B - 1);
                    continue;
                default:
                    throw new UnreachableException();
            }

            _stack[a] = result;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        LuaValue Operand(int index) =>
            index >= Instruction.BitRK ? constants[index - Instruction.BitRK] : _stack[registers + index];
    }

    /// <summary>Pops the innermost frame and puts values in its place.</summary>
    private void Leave(int from, int count, int wanted)
    {
        var frame = _frames[--_depth];
        CloseUpvalues(frame.Base);
        Move(from, count, frame.Slot, wanted);
    }

    private LuaValue Read(Upvalue upvalue) => upvalue.Slot == Upvalue.Closed ? upvalue.Value : _stack[upvalue.Slot];

    private void Write(Upvalue upvalue, LuaValue value)
    {
        if (upvalue.Slot == Upvalue.Closed)
            upvalue.Value = value;
        else
            _stack[upvalue.Slot] = value;
    }

    private void CoerceLoopValue(int slot, string role) =>
        _stack[slot] = _stack[slot].ToNumber(Budget) ?? throw new LuaException($"'for' {role} must be a number");

    private void FillList(int slot, int offset)
    {
        var list = _stack[slot].AsTable ?? throw new UnreachableException();
        while (++slot < Top)
            list.SetItem(offset++, _stack[slot]);
    }
}
