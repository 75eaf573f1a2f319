using Failover.Redis.Scripting;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Tests.Scripting;

public sealed class EngineTests : ScriptStories
{
    [Fact]
    public void Commands_receive_bytes_and_exact_numbers() =>
        Assert.Equal(
            @"*4|$1|k|$1|\xff|$16|9007199254740992|$3|0.1",
            Run(@"return redis.call(KEYS[1], '\255', 2^53, 0.1)")
        );

    [Fact]
    public void The_error_of_a_command_keeps_its_code()
    {
        const string script = "return redis.call('x')";
        OnCall = _ => Reply.Error("WRONGTYPE no");

        Assert.Equal($"-WRONGTYPE no script: {ScriptEngine.Sha(script)}, on @user_script:1.", Run(script));
        Assert.Equal("-WRONGTYPE no", Run("return redis.pcall('x')"));
        Assert.Equal("*2|$-1|$12|WRONGTYPE no", Run("return {pcall(redis.call, 'x')}"));
    }

    [Theory]
    [InlineData("pcall(redis.pcall, 'x')")]
    [InlineData("xpcall(error, function() table.sort({1, 2}, redis.call) end)")]
    [InlineData("load(function() redis.call('x') end)")]
    public void An_exception_of_the_host_passes_through_unchanged(string script)
    {
        var thrown = new InvalidOperationException();
        OnCall = _ => throw thrown;

        Assert.Same(thrown, Record.Exception(() => Run(script)));
        Assert.Equal(":1", Run("return 1"));
    }

    [Theory]
    [InlineData("redis = nil")]
    [InlineData("redis.call = nil")]
    [InlineData("rawset(_G, 'x', 1)")]
    [InlineData("setmetatable(math, {})")]
    [InlineData("getmetatable(_G).__index = nil")]
    [InlineData("getmetatable('').__index = {}")]
    [InlineData("getmetatable('').__index.len = nil")]
    [InlineData("table.insert(cjson, 1)")]
    [InlineData("setmetatable({}, {__newindex = bit}).x = 1")]
    [InlineData("load('x = 1')()")]
    public void Globals_and_libraries_are_read_only(string script) =>
        Assert.Contains("Attempt to modify a readonly table", Run(script));

    [Theory]
    [InlineData("local seen = KEYS.x KEYS.x = 1 return seen")]
    [InlineData("local seen = getmetatable(ARGV) setmetatable(ARGV, {}) return seen")]
    [InlineData("local seen = _ENV ~= _G _ENV = {} return seen")]
    [InlineData("local r = math.random() math.randomseed(1) r = r == math.random() math.randomseed(1) return r")]
    public void A_run_sees_nothing_of_the_previous_run(string script) =>
        Assert.Equal(("$-1", "$-1"), (Run(script), Run(script)));

    [Fact]
    public void A_script_is_compiled_once_until_many_others_evict_it()
    {
        var (cache, budget, source) = (new ScriptCache(), new Budget(0, () => 0), "return"u8.ToArray());
        var compiled = cache.Get(new(source), budget);
        Array.Clear(source);
        Assert.Same(compiled, cache.Get("return", budget));

        for (var i = 0; i < 1000; i++)
            cache.Get($"return {i}", budget);

        Assert.NotSame(compiled, cache.Get("return", budget));
    }

    [Fact]
    public void Checking_compiles_without_running()
    {
        Engine.Check("error('no')");

        Assert.Throws<ErrorReplyException>(() => Engine.Check("return 1+"));
        Assert.False(Engine.TryCheck(new string(';', 100_000), TimeSpan.FromMilliseconds(5)));
    }
}
