namespace Failover.Redis.Tests.Scripting;

public sealed class LanguageTests : ScriptStories
{
    [Fact]
    public void Scripts_return_the_replies_recorded_from_Redis()
    {
        Engine = new(64 << 20);
        var lines = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Scripting/recorded.txt"));

        Assert.All(lines.Where(line => line is [not '#', ..]).Chunk(2), pair => Assert.Equal(pair[1], Run(pair[0])));
    }

    [Theory]
    [InlineData("#!lua flags=no-writes\nreturn 1", ":1")]
    [InlineData("for i = 1, 3 do if i < 3 then goto next end do return i end ::next:: end", ":3")]
    [InlineData("return table.pack(table.unpack({1, nil}, 1, 2)).n", ":2")]
    [InlineData("return #setmetatable({}, {__len = function() return 7 end})", ":7")]
    [InlineData("return load('return x', 'name', 't', {x = 3})()", ":3")]
    [InlineData("return ('a'):rep(3, ',')", "$5|a,a,a")]
    [InlineData("return tostring(1 / 3)", "$18|0.3333333333333333")]
    public void Released_extensions_to_Lua_5_1_work(string script, string reply) => Assert.Equal(reply, Run(script));

    [Theory]
    [InlineData("local t\nreturn t.x", "user_script:2: attempt to index a nil value (local 't')")]
    [InlineData("redis.cal()", "user_script:1: attempt to call a nil value (field 'cal')")]
    [InlineData("return 1+", "Error compiling script (new function): user_script:1: unexpected symbol near <eof>")]
    public void Errors_name_the_line_and_the_cause(string script, string error) =>
        Assert.StartsWith($"-ERR {error}", Run(script));
}
