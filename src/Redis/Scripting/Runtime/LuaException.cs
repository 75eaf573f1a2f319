namespace Failover.Redis.Scripting.Runtime;

/// <summary>A Lua error: the only exception that <c>pcall</c> catches.</summary>
/// <param name="level">The call frame whose position prefixes a string, counted from the innermost; 0 for none.</param>
internal sealed class LuaException(LuaValue value, int level = 1) : Exception
{
    public LuaValue Value => value;
    public int Level => level;
}
