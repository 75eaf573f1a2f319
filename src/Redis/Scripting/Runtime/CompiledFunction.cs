using System.Text.RegularExpressions;
using Lua.Runtime;

namespace Failover.Redis.Scripting.Runtime;

/// <summary>Lua 5.2 bytecode from the LuaCSharp compiler. It holds no state of a run.</summary>
internal sealed partial class CompiledFunction : LuaObject
{
    private CompiledFunction(Prototype prototype)
    {
        Prototype = prototype;
        Children = Array.ConvertAll(prototype.ChildPrototypes.ToArray(), child => new CompiledFunction(child));
        Constants = Array.ConvertAll(prototype.Constants.ToArray(), constant => constant.Type switch
            {
                Lua.LuaValueType.String => constant.Read<string>(),
                Lua.LuaValueType.Number => constant.Read<double>(),
                Lua.LuaValueType.Boolean => constant.ToBoolean(),
                _ => LuaValue.Nil,
            });
    }

    public Prototype Prototype { get; }
    public CompiledFunction[] Children { get; }
    public LuaValue[] Constants { get; }

    [GeneratedRegex(@"(and|or|elseif|break|goto)\b|::", RegexOptions.ECMAScript)]
    private static partial Regex Jump { get; }

    /// <exception cref="LuaException">A syntax error.</exception>
    public static CompiledFunction Compile(ReadOnlySpan<byte> source, string name, Budget budget)
    {
        // The compiler cannot be interrupted, so its worst case must fit: linear in the text, and quadratic in a chain of jumps.
        budget.Allocate(16L * source.Length);
        budget.CheckClock(200L * source.Length);
        var text = Encoding.Latin1.GetString(source);
        long jumps = Jump.Count(text);
        budget.CheckClock(3 * jumps * jumps);
        using var compiler = Lua.LuaState.Create();
        try
        {
            return new(compiler.Load(text, $"@{name}").Proto);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Some malformed input surfaces as a general exception instead of a LuaCompileException.
            throw new LuaException(error.Message, level: 0);
        }
    }

    /// <summary>Binds a whole chunk to its globals.</summary>
    public Closure Bind(LuaValue globals) => new(this, [new Upvalue { Value = globals }]);

    /// <summary>Names the variable that a register holds at an instruction, such as <c>local 'n'</c>; null if unknown.</summary>
    public string? Describe(int register, int pc)
    {
        var remaining = register;
        foreach (var local in Prototype.LocalVariables)
        {
            if (local.StartPc <= pc && pc < local.EndPc && remaining-- == 0)
                return $"local '{local.Name}'";
        }

        while (--pc >= 0)
        {
            var load = Prototype.Code[pc];
            if (load.A != register || !Instruction.TestAMode(load.OpCode))
                continue;
            var key = Instruction.IsConstant(load.C)
                ? Constants.ElementAtOrDefault(Instruction.ConstantIndex(load.C)).AsString
                : null;
            return load.OpCode switch
            {
                OpCode.Move when load.B < load.A => Describe(load.B, pc),
                OpCode.GetUpVal => $"upvalue '{Prototype.UpValues[load.B].Name}'",
                OpCode.GetTabUp when Prototype.UpValues[load.B].Name == "_ENV" => $"global '{key}'",
                OpCode.GetTable or OpCode.GetTabUp => $"field '{key?.ToString() ?? "?"}'",
                OpCode.Self => $"method '{key}'",
                _ => null,
            };
        }

        return null;
    }

    protected override long Measure(Action<LuaValue> visit)
    {
        Array.ForEach(Constants, visit);
        Array.ForEach(Children, child => visit(child));
        // The prototype keeps its names and string constants in UTF-16.
        var characters =
            Prototype.ChunkName.Length + Constants.Sum(constant => (long)Overhead + (constant.AsString?.Length ?? 0));
        foreach (var local in Prototype.LocalVariables)
            characters += ValueSize + local.Name.Length;
        return 4 * Overhead + 2 * characters + (long)ValueSize * (Prototype.Code.Length + Prototype.UpValues.Length);
    }
}
