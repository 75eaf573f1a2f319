namespace Failover.Redis.Tests.Scripting;

public sealed class ScriptsTests : IDisposable
{
    private const string Free =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

    private readonly TestServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public void A_lock_is_freed_by_who_has_it_and_by_nobody_else()
    {
        Run("SET", "lock", "mine", "NX", "PX", "30000");

        Assert.Equal(":0", Run("EVAL", Free, "1", "lock", "yours"));
        Assert.Equal(":1", Run("EVAL", Free, "1", "lock", "mine"));
        Assert.Equal("$-1", Run("GET", "lock"));
    }

    [Theory]
    [InlineData("{double = 3.5}", "$3|3.5", ",3.5")]
    [InlineData("{big_number = '123'}", "$3|123", "(123")]
    [InlineData("{set = {a = true}}", "*1|$1|a", "~1|$1|a")]
    [InlineData("{verbatim_string = {format = 'txt', string = 'hi'}}", "$2|hi", "=6|txt:hi")]
    public void A_table_can_stand_for_a_RESP3_type(string table, string resp2, string resp3)
    {
        Assert.Equal(resp2, Run("EVAL", $"return {table}", "0"));
        Run("HELLO", "3");
        Assert.Equal(resp3, Run("EVAL", $"return {table}", "0"));
    }

    [Fact]
    public void A_transaction_can_run_the_script_that_it_loads()
    {
        const string hash = "2f31ba2bb6d6a0f42cc159d2e2dad55440778de3";

        Assert.EndsWith(
            $"*2|$40|{hash}|$2|hi",
            _server.Run($"MULTI|SCRIPT LOAD \"return 'hi'\"|EVALSHA {hash} 0|EXEC"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("{t}*", true)]
    [InlineData("{t}l", true)]
    [InlineData("*{t}l", false)]
    [InlineData("{?}l", false)]
    [InlineData("[{]t}l", false)]
    public void A_pattern_that_starts_with_a_tag_keeps_a_script_in_its_partition(string pattern, bool isTagged)
    {
        using var server = new TestServer(partitions: 4);
        server.Run("RPUSH {t}l a b");

        var reply = server.Client.Ask(
            "EVAL",
            "return redis.call('llen', redis.call('keys', ARGV[1])[1])",
            "0",
            pattern
        );

        Assert.Matches(isTagged ? "^:2$" : "^-CROSSSLOT .* before any wildcard", reply);
    }

    [Fact]
    public void A_script_is_known_by_its_hash()
    {
        const string hash = "2f31ba2bb6d6a0f42cc159d2e2dad55440778de3";

        Assert.Equal("-NOSCRIPT No matching script. Please use EVAL.", Run("EVALSHA", hash, "0"));
        Assert.Equal($"$40|{hash}", Run("SCRIPT", "LOAD", "return 'hi'"));
        Assert.Equal("$2|hi", Run("EVALSHA", hash.ToUpperInvariant(), "0"));
        Assert.Equal("*2|:1|:0", Run("SCRIPT", "EXISTS", hash, "x"));
        Assert.Equal("+OK", Run("SCRIPT", "FLUSH"));
        Assert.Equal("*1|:0", Run("SCRIPT", "EXISTS", hash));
    }

    [Theory]
    [InlineData("return {1, 2.9, 'x', true, false, {KEYS[1], ARGV[1]}, nil, 9}", "*6|:1|:2|$1|x|:1|$-1|*2|$1|k|$1|a")]
    [InlineData("return redis.call('set', KEYS[1], 5)", "+OK")]
    [InlineData(
        "redis.call('mset', unpack({'k', 1, 'l', 2})) return redis.call('mget', 'k', 'l', 'm')",
        "*3|$1|1|$1|2|$-1"
    )]
    [InlineData("return redis.call('get', 'missing') == false", ":1")]
    [InlineData("return redis.call('incrby', 'n', 2) + redis.call('incr', 'n')", ":5")]
    [InlineData("return #ARGV[1] .. redis.call('append', 'b', '\\255\\0')", "$2|12")]
    [InlineData("return redis.pcall('pfadd').err", "$44|ERR Unknown Redis command called from script")]
    [InlineData(
        "return {pcall(redis.call, 'incr')}",
        "*2|$-1|$58|ERR Wrong number of args calling Redis command from script"
    )]
    [InlineData("redis.call('hset', 'h', 'f', 1) return redis.call('hgetall', 'h')", "*2|$1|f|$1|1")]
    [InlineData("redis.call('select', 5) redis.call('set', 'k', 1) return redis.call('select', 0)", "+OK")]
    [InlineData("return redis.sha1hex('')", "$40|da39a3ee5e6b4b0d3255bfef95601890afd80709")]
    [InlineData("redis.log(redis.LOG_WARNING, 'hi')", "$-1")]
    [InlineData("return {bit.band(255, 15), bit.lshift(1, 31), bit.tohex(255)}", "*3|:15|:-2147483648|$8|000000ff")]
    [InlineData("return cjson.encode({1, 'a', true, {b = 2.5}})", "$22|[1,\"a\",true,{\"b\":2.5}]")]
    [InlineData(
        "local t = cjson.decode('{\"a\":[1,{\"b\":\"c\"}],\"n\":null}') return {t.a[1], t.a[2].b, t.n == cjson.null and 1}",
        "*3|:1|$1|c|:1"
    )]
    [InlineData("return redis.error_reply('NO way')", "-NO way")]
    [InlineData("return redis.status_reply('FINE')", "+FINE")]
    [InlineData(
        "return rawget(_G, 'dofile') == nil and rawget(_G, 'loadfile') == nil and rawget(_G, 'io') == nil and rawget(_G, 'os') == nil and rawget(_G, 'require') == nil",
        ":1"
    )]
    public void Values_are_those_of_Redis(string script, string answer) =>
        Assert.Equal(answer, Run("EVAL", script, "1", "k", "a"));

    [Theory]
    [InlineData("redis.call('set', 'k', 1) error('no')", "no")]
    [InlineData("redis.call('set', 'k', 1) return redis.call('incr', 'k', 'x')", "Wrong number of args")]
    [InlineData("redis.call('set', 'k', 1) while true do end", "longer than 1 s")]
    [InlineData("redis.call('set', 'k', 1) redis.call(nil)", "strings or integers")]
    [InlineData("redis.call('set', 'k', 1) local t = {} t[1] = t return t", "nested too deeply")]
    [InlineData("redis.call('set', 'k', 1) return nothing.there", "nonexistent global variable 'nothing'")]
    [InlineData("redis.call('set', 'k', 1) global = 1", "Attempt to modify a readonly table")]
    [InlineData("redis.call('set', 'k', 1) return cjson.decode('{')", "ERR")]
    [InlineData(
        "redis.call('set', 'k', 1) local function f() return string.gsub('a', 'a', f) end f()",
        "C stack overflow"
    )]
    [InlineData("this is no Lua", "Error compiling script")]
    public void A_script_that_fails_changes_nothing(string script, string error)
    {
        var answer = Run("EVAL", script, "0");

        Assert.StartsWith("-ERR ", answer, StringComparison.Ordinal);
        Assert.Contains(error, answer, StringComparison.Ordinal);
        Assert.Equal("$-1", Run("GET", "k"));
    }

    [Fact]
    public void A_script_that_is_no_Lua_is_refused_when_it_is_loaded() =>
        Assert.StartsWith("-ERR Error compiling script", Run("SCRIPT", "LOAD", "return 1+"), StringComparison.Ordinal);

    private string Run(params string[] words) => _server.Client.Ask(words);
}
