namespace Failover.Redis.Tests.Scripting;

public sealed class LimitTests : ScriptStories
{
    /// <summary>A few kilobytes that expand to 10^15 items.</summary>
    private const string Tree = "local t = 1 for i = 1, 15 do t = {t, t, t, t, t, t, t, t, t, t} end ";
    private const string Text = "local s = ('x'):rep(1e5) ";

    [Theory]
    [InlineData("while true do end")]
    [InlineData("local function f() return f() end f()")]
    [InlineData("while true do redis.call('x') end")]
    [InlineData("string.find(('a,'):rep(400), '(.*),(.*),(.*),(.*);')")]
    [InlineData("string.gsub(('('):rep(1e6), '%b()', '')")]
    [InlineData("string.find(('ab'):rep(1e6), ('ab'):rep(1e5) .. 'bbab', 1, true)")]
    [InlineData("string.rep('x', 5e8)")]
    [InlineData("table.insert({}, -2^31, 1)")]
    [InlineData("table.sort({1, 2}, function() while true do end end)")]
    [InlineData("load('return a' .. (' or a'):rep(1e4))")]
    [InlineData(Tree + "cjson.encode(t)")]
    [InlineData(Tree + "cmsgpack.pack(t)")]
    [InlineData(Tree + "return t")]
    public void The_time_limit_cannot_be_caught(string script)
    {
        Engine = new(1 << 30);
        var caught = $"return {{pcall(function() {script} end)}}";
        Engine.Check(caught);

        Assert.Null(Run(caught, milliseconds: 15));
        Assert.Equal(":1", Run("return 1"));
    }

    [Theory]
    [InlineData("string.rep('x', 1e18)")]
    [InlineData("local s = 'x' while true do s = s .. s end")]
    [InlineData("local t = {} for i = 1, 1e9 do t[i] = i end")]
    [InlineData("for i = 1, 1e9 do KEYS[-i] = i end")]
    [InlineData("local f while true do local g = f f = function() return g end end")]
    [InlineData("local function f() f() end f()")]
    [InlineData("unpack({}, 1, 2^31)")]
    [InlineData(Text + "table.concat({s:byte(1, 99)}, s)")]
    [InlineData(Text + "s:gsub('.', {x = s})")]
    [InlineData(Text + "local function f(c) return c == 'a' and s or ('ab'):gsub('.', f) end f()")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[i] = s end string.format(('%s'):rep(99), unpack(t))")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[i] = s end redis.call(unpack(t))")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[i] = (s .. i):gmatch('.') end")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[i] = load('return [[' .. s .. ']]') end")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[i] = s end cjson.encode(t)")]
    [InlineData("cjson.decode('[' .. ('[],'):rep(1e5) .. '1]')")]
    [InlineData(@"cmsgpack.unpack('\220\255\255' .. ('\144'):rep(65535))")]
    [InlineData(Tree + "return t")]
    public void The_memory_limit_cannot_be_caught(string script)
    {
        Assert.Equal(
            "-ERR the script needs more than 2097152 bytes of memory",
            Run($"return {{pcall(function() {script} end)}}")
        );
        Assert.Equal(":1000000", Run("return #('x'):rep(1e6)"));
    }

    [Theory]
    [InlineData("local s = '' for i = 1, 2000 do s = s .. '0123456789' end")]
    [InlineData(Text + "for i = 1, 99 do cjson.decode(cjson.encode({s})) end")]
    [InlineData(Text + "local t = {} for i = 1, 99 do t[s .. i] = 1 t[s .. i] = nil end")]
    [InlineData(Text + "s:gsub('.', function() table.concat({s}) end, 99)")]
    public void Garbage_does_not_count(string script) => Assert.Equal("$-1", Run(script));

    [Theory]
    [InlineData("local function f() ('a'):gsub('a', f) end f()", "C stack overflow")]
    [InlineData("return setmetatable({}, {__index = function(t, k) return t[k] end}).x", "C stack overflow")]
    [InlineData("local t = {} setmetatable(t, {__tostring = tostring}) tostring(t)", "C stack overflow")]
    [InlineData("local t = {} t[1] = t return t", "nested too deeply")]
    [InlineData("local t = {} t[1] = t cjson.encode(t)", "excessive depth|C stack overflow")]
    [InlineData("cjson.decode(('['):rep(1e5))", "depth|C stack overflow")]
    [InlineData(@"cmsgpack.unpack(('\145'):rep(1e5))", "Bad data format")]
    [InlineData("string.find('', ('a?'):rep(1e5))", "too complex|C stack overflow")]
    [InlineData("assert(load('return ' .. ('('):rep(5e4)))", "levels")]
    [InlineData("assert(load(('do '):rep(2e4)))", "levels")]
    [InlineData("assert(load(('a,'):rep(2e4)))", "levels")]
    public void Deep_recursion_is_an_error_even_on_a_small_stack(string script, string error)
    {
        string? reply = null;
        var thread = new Thread(() => reply = Run(script), 256 << 10);

        thread.Start();
        thread.Join();

        Assert.Matches($"^-ERR .*({error})", reply);
    }
}
