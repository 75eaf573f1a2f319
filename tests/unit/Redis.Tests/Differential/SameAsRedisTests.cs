using static Failover.Fixtures.RedisConversation;

namespace Failover.Redis.Tests.Differential;

/// <summary>The same requests go to Redis itself and to a node. The answers are the same, but for a list of differences.</summary>
public sealed class SameAsRedisTests(RedisAndNode servers) : IClassFixture<RedisAndNode>, IDisposable
{
    private readonly List<IDisposable> _used = [];

    public void Dispose() => _used.ForEach(used => used.Dispose());

    /// <summary>Their buffers are reused, also between connections.</summary>
    [RealRedisTheory]
    [InlineData(120_000)]
    [InlineData(500_000)]
    public async Task Large_values_in_a_pipeline_keep_their_content(int maxBytes)
    {
        var (redis, node) = await servers.Both(_used);
        var random = new Random(1);
        string[][] requests =
        [
            .. Enumerable
                .Range(0, 60)
                .Select(i =>
                    i < 6 || random.Next(4) == 0
                        ? ["SET", $"k{i % 6}", random.GetHexString(random.Next(10_000, maxBytes))]
                        : (string[])["GET", $"k{random.Next(6)}"]
                ),
        ];

        foreach (var pipeline in requests.Chunk(10))
        {
            await redis.SendAsync(pipeline);
            await node.SendAsync(pipeline);
            Assert.True(pipeline.All(_ => redis.Read() == node.Read()));
        }
    }

    /// <param name="why">The reason.</param>
    /// <param name="requests">The last one is answered differently.</param>
    [RealRedisTheory]
    [InlineData("over HTTP no address names it", "SET '' x", "+OK", "-ERR the key is empty")]
    [InlineData(
        "a script is one write, and this counts all keys",
        "EVAL \"return redis.pcall('dbsize')\" 0",
        ":0",
        "-ERR This Redis command is not allowed from script"
    )]
    [InlineData(
        "scripts have no struct and no coroutine",
        "EVAL \"return type(rawget(_G, 'struct'))\" 0",
        "$5|table",
        "$3|nil"
    )]
    [InlineData(
        "a key lives for up to 29,000 years",
        "SET a 1 EX 1000000000000|TTL a",
        ":1000000000000",
        ":914544000000"
    )]
    [InlineData(
        "a number has up to 28 digits",
        "SET a 79228162514264337589248983040|INCRBYFLOAT a 4294967296",
        "$29|79228162514264337593543950336",
        "-ERR increment would produce NaN or Infinity"
    )]
    [InlineData(
        "each node is a Sentinel, too",
        "SENTINEL master x",
        "-ERR unknown command 'SENTINEL', with args beginning with: 'master' 'x' ",
        "-ERR No such master with that name"
    )]
    [InlineData("a script is one write, too", "EVAL \"redis.call('set','a',1) error('no')\" 0|GET a", "$1|1", "$-1")]
    [InlineData(
        "nothing needs to be forbidden here",
        "SUBSCRIBE news|ECHO hi",
        "-ERR Can't execute 'echo': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context",
        "$2|hi"
    )]
    [InlineData(
        "there is one password, under any name",
        "AUTH me x",
        "-WRONGPASS invalid username-password pair or user is disabled.",
        "+OK"
    )]
    [InlineData("replicas that are in sync have every write", "WAIT 0 0", ":0", ":1")]
    [InlineData(
        "there is no HyperLogLog",
        "PFADD a 1",
        ":1",
        "-ERR unknown command 'PFADD', with args beginning with: 'a' '1' "
    )]
    [InlineData("the order of a set is unspecified", "SADD a y x|SMEMBERS a", "*2|$1|y|$1|x", "*2|$1|x|$1|y")]
    [InlineData("scores are decimal", "ZADD a 0x10 m", ":1", "-ERR value is not a valid float")]
    [InlineData("a score has the fewest digits", "ZINCRBY a 1e23 m", "$23|99999999999999990000000", "$5|1e+23")]
    [InlineData(
        "an index does not wrap around",
        "RPUSH a x|LSET a 9223372036854775807 y",
        "+OK",
        "-ERR index out of range"
    )]
    [InlineData(
        "reads write nothing, so a key miss is not reported",
        "CONFIG SET notify-keyspace-events m",
        "+OK",
        "-ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - Invalid event class character. Use 'Ag$lshzxeKEtdn'."
    )]
    [InlineData("tenths are exact", "INCRBYFLOAT a 5005.6", "$22|5005.60000000000000009", "$6|5005.6")]
    [InlineData(
        "a number has up to 28 digits",
        "INCRBYFLOAT a inf",
        "-ERR increment would produce NaN or Infinity",
        "-ERR value is not a valid float"
    )]
    [InlineData(
        "node.conf has the settings",
        "CONFIG SET maxmemory 0",
        "+OK",
        "-ERR Unknown option or number of arguments for CONFIG SET - 'maxmemory'"
    )]
    [InlineData(
        "the interpreter is another one",
        "EVAL 'return tostring(1/3)' 0",
        "$16|0.33333333333333",
        "$18|0.3333333333333333"
    )]
    [InlineData(
        "the interpreter is another one",
        "SCRIPT LOAD 'return 1+'",
        "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'",
        "-ERR Error compiling script (new function): user_script:1: unexpected symbol near <eof>"
    )]
    public async Task Other_answers_have_their_reason(string why, string requests, string expected, string actual)
    {
        var (redis, node) = await servers.Both(_used);
        var (last, other) = ("", "");
        foreach (var request in requests.Split('|'))
            (last, other) = (redis.Say($"{request}\r\n"), node.Say($"{request}\r\n"));

        Assert.True((expected, actual) == (last, other), Tell(why, last, other));
    }

    [RealRedisTheory]
    [InlineData("SET a \"b\\x41\\n\\\"\" |  GET   'a'|ECHO 'it\\'s'|ECHO \"\"")]
    [InlineData(
        "CLIENT SETNAME me|CLIENT GETNAME|CLIENT SETNAME 'a b'|CLIENT NOTHING|CLIENT SETNAME|RESET|CLIENT GETNAME"
    )]
    [InlineData(
        "AUTH x|AUTH default x|AUTH a b c|HELLO x|HELLO 9|HELLO 2 FOO|HELLO 2 SETNAME 'a b' FOO|SELECT 1|SELECT 16|SELECT x"
    )]
    [InlineData("CONFIG GET databases|CONFIG GET save|CONFIG SET nothing 1|CONFIG NOTHING|COMMAND NOTHING")]
    [InlineData("SUBSCRIBE a b|PSUBSCRIBE a*|PING|PING x|UNSUBSCRIBE a|PUNSUBSCRIBE|UNSUBSCRIBE|UNSUBSCRIBE|PING")]
    [InlineData("PUBSUB|PUBSUB CHANNELS a b|PUBSUB NUMPAT x|PUBSUB NOTHING|MULTI|PUBSUB NUMSUB one|PUBSUB NUMPAT|EXEC")]
    [InlineData("MULTI|WATCH a|MULTI|PING|SELECT 3|SET a 1|TIME x|UNWATCH|EXEC|GET a")]
    [InlineData("MULTI|CLIENT GETNAME x|EXEC|MULTI|SCRIPT NOTHING|EXEC|MULTI|config get|EXEC|MULTI|CLIENT|EXEC")]
    [InlineData("MULTI|SET a 1|PING|UNWATCH|ECHO x|CLIENT GETNAME|SELECT 3|SET a 2|EXEC|GET a|SELECT 0|GET a")]
    [InlineData(
        "SCAN x|SCAN 0 COUNT 0|SCAN 0 COUNT|SCAN 0 FOO 1|SCAN 0 COUNT x|HSCAN h x|SCAN 0 TYPE hash|SCAN 0 TYPE nothing"
    )]
    [InlineData("SCRIPT NOTHING|SCRIPT LOAD|SCRIPT FLUSH x|SCRIPT EXISTS|EVALSHA 123 0|EVAL 'return 1' x")]
    [InlineData("EVAL 'return 1' 3|EVAL 'return 1' -1|EVAL 'return x' 0|EVAL 'x = 1' 0|EVAL 'return redis.call()' 0")]
    [InlineData(
        "EVAL \"return redis.call('foo')\" 0|EVAL \"return redis.call('get')\" 0|EVAL \"return redis.pcall('foo').err\" 0"
    )]
    [InlineData("EVAL \"return redis.call('client', 'x')\" 0|EVAL \"return redis.call('client', 'id', 'x')\" 0")]
    [InlineData(
        "SET a x|EVAL \"return redis.call('incr', 'a')\" 0|EVAL \"return redis.pcall('incr', 'a')\" 0|EVAL 'return redis.call({})' 0"
    )]
    [InlineData(
        "EVAL 'return {1, 2.9, true, false, \"x\", nil, 3}' 0|EVAL 'return {err=\"A b\"}' 0|EVAL 'return {ok=\"fine\"}' 0"
    )]
    [InlineData(
        "EVAL 'return cjson.encode({a={1,2.5,\"x/y\"}})' 0|EVAL 'return cjson.encode({})' 0|EVAL 'return cjson.decode(\"[1,2]\")' 0"
    )]
    [InlineData(
        "EVAL 'return cmsgpack.pack({1,-5,300,70000,-40000,2.5,0.1,\"x\",true,{a={}}})' 0|EVAL 'return {cmsgpack.unpack(cmsgpack.pack(1,\"b\",{3,4}))}' 0"
    )]
    [InlineData(
        "EVAL 'return {bit.bnot(0), bit.band(7,13), bit.lshift(1,31), bit.rshift(-1,28), bit.arshift(-8,1), bit.rol(1,33)}' 0"
    )]
    [InlineData("EVAL 'return redis.sha1hex(ARGV[1])' 0 x|EVAL 'return {KEYS[1], ARGV[1], #ARGV}' 1 a b c")]
    [InlineData(
        "SET a 1 EX 0|SET a 1 EX -1|SET a 1 EX x|SET a 1 PX 0|SET a 1 EXAT 0|SET a 1 EXAT 1|GET a|SET a 1 EX 5 PX 5|SET a 1 NX XX|SET a 1 FOO|SET a 1 EX|SET a 1 NX GET|SET a 2 NX GET|SET a 3 XX GET KEEPTTL|GET a"
    )]
    [InlineData(
        "HSET h f v|SET h x GET|SET h x NX|SET h x XX|GET h|HSET h f v|HSET h2 f v|GET h2|MGET h2 h|APPEND h2 x|STRLEN h2|GETRANGE h2 0 1|SETRANGE h2 0 x|INCR h2|INCRBYFLOAT h2 1|GETSET h2 x|GETDEL h2|GETEX h2|SETNX h2 x|MSETNX h2 x|HGET h x|HSET h x y|SETRANGE h 3 z|GET h"
    )]
    [InlineData(
        "SETRANGE n 3 ab|GET n|SETRANGE m 0 ''|EXISTS m|SETRANGE m -1 x|SETRANGE n 0 ''|GETRANGE n 0 -1|GETRANGE n -3 -1|GETRANGE n 5 1|GETRANGE n -100 2|GETRANGE n -1 -3|GETRANGE n 0 100|GETRANGE missing 0 -1|GETRANGE n x 1"
    )]
    [InlineData(
        "SET i 9223372036854775807|INCR i|INCRBY i 1|DECRBY i -1|DECRBY i -9223372036854775808|INCRBY i -9223372036854775808|SET j -9223372036854775808|DECR j|INCRBY j x|DECRBY j x|INCRBY j 1.5|INCRBY j +1|INCRBY j 01|INCRBY j ''"
    )]
    [InlineData(
        "EXPIRE a 10 NX|SET a 1|EXPIRE a 100000 XX|EXPIRE a 100000 GT|EXPIRE a 100000 LT|EXPIRE a 200000 LT|EXPIRE a 200000 GT|EXPIRE a 1 NX|TTL a|EXPIRE a 1 NX XX|EXPIRE a 1 GT LT|EXPIRE a 1 FOO|EXPIRE a x|EXPIRE a 9223372036854775807|EXPIRE a -1|GET a|PEXPIREAT a 1|EXPIREAT a 1|EXPIRE missing 1"
    )]
    [InlineData(
        "SET a 1|GETEX a EX 100000|TTL a|GETEX a PERSIST|TTL a|GETEX a EX 0|GETEX a EX x|GETEX a PERSIST EX 1|GETEX a FOO|GETEX missing EX 0|GETEX a PXAT 1|GET a"
    )]
    [InlineData(
        "RENAME a b|SET a 1 EX 100000|RENAME a b|TTL b|RENAME b b|RENAMENX b b|SET c 1|RENAMENX b c|RENAMENX missing c|COPY b c|COPY b c REPLACE|TTL c|COPY b b|COPY b b DB 1|COPY b x DB 16|COPY b x DB x|COPY b x FOO|COPY missing x|SELECT 1|GET b"
    )]
    [InlineData(
        "HSET h a 1 b 2 a 3|HGETALL h|HSET h a|HMSET h a|HSET h a 1 b|HMSET h x y|HSETNX h a 9|HSETNX h z 9|HMGET h a nothing z|HKEYS h|HVALS h|HLEN h|HSTRLEN h x|HEXISTS h nothing|HDEL h a a b|HGETALL h|HINCRBY h x 1|HINCRBY h n 5|HINCRBY h n -7|HINCRBY h n x|HSET h big 9223372036854775807|HINCRBY h big 1|HINCRBYFLOAT h n 1.5|HINCRBYFLOAT h x 1|HINCRBYFLOAT h n x|HSCAN h 0|HSCAN h 0 MATCH n*|HSCAN h 0 COUNT 0|HSCAN h 5|HSCAN missing 0|HDEL h x z n big|EXISTS h"
    )]
    [InlineData(
        "HSET h f 1|EXPIRE h 100000|HSET h g 2|TTL h|HDEL h f|TTL h|COPY h k|HGETALL k|TTL k|TYPE k|RENAME k l|HGET l g|PERSIST l|TTL l|HGETALL missing|HKEYS missing|HVALS missing|HDEL missing a|HLEN missing|HMGET missing a b"
    )]
    [InlineData(
        "SET a ''|GET a|STRLEN a|APPEND a ''|APPEND new ''|EXISTS new|TYPE new|MSET a 1 a 2|GET a|MSET a|MSET a 1 b|MSETNX a 1 b|MSETNX q 1 w 2|MSETNX q 1 e 2|EXISTS e q q|DEL q q w|TOUCH a a b|UNLINK a a"
    )]
    [InlineData(
        "MULTI|MSET a|EXEC|MULTI|SET a x EX 0|INCR b|EXEC|GET b|MULTI|INCR c x|EXEC|MULTI|MSET a 1 b|SET z 1|EXEC|GET z|EXEC|DISCARD|MULTI|DISCARD|UNWATCH|WATCH|MULTI|EXEC"
    )]
    [InlineData(
        "WATCH a|SET a 1|MULTI|SET a 2|EXEC|GET a|WATCH a|UNWATCH|SET a 3|MULTI|SET a 4|EXEC|WATCH a|MULTI|DISCARD|SET a 5|MULTI|GET a|EXEC"
    )]
    [InlineData(
        "PING a b|ECHO|TIME x|DBSIZE x|KEYS|SCAN|TYPE|SELECT|SELECT -1|WAIT x 0|WAIT 0 x|WAIT 0|ROLE|FLUSHDB x|FLUSHALL SYNC|RANDOMKEY|INFO nothing"
    )]
    [InlineData(
        "INCRBYFLOAT g 3|INCRBYFLOAT g .5|INCRBYFLOAT g x|SET g abc|INCRBYFLOAT g 1|INCRBYFLOAT g x|HSET h f abc|HINCRBYFLOAT h f 1|HINCRBYFLOAT h f x|HINCRBYFLOAT g f x"
    )]
    [InlineData("HSCAN missing 0 COUNT 0|SET s 1|HSCAN s 0 FOO|HSCAN s x|HSET h f 1|HSCAN h 0 FOO 1|HSCAN h 0 COUNT 0")]
    [InlineData(
        "SET a 1|MULTI|SET b 1|FLUSHDB|SET c 1|KEYS *|EXEC|KEYS *|MULTI|DBSIZE|SELECT 1|DBSIZE|EXEC|MULTI|FLUSHALL|EXEC|SELECT 0|DBSIZE"
    )]
    [InlineData(
        "SET a 1|PEXPIREAT a 9223372036854775807|EXISTS a|EXPIRE a -9223372036854776|PEXPIRE a 9223372036854775807"
    )]
    [InlineData(
        "ZINCRBY a -0 m|ZSCORE a m|ZADD a 1e20 b 1e25 c 1e-7 d 0.00012 e 123456.789 f 1.5e300 g -1.25e-5 h|ZRANGE a 0 -1 WITHSCORES"
    )]
    [InlineData(
        "SADD a 3 10 -1|SMEMBERS a|SADD b x|SRANDMEMBER b|SRANDMEMBER b -3|SPOP b|SPOP b|ZADD z 1 m|ZRANDMEMBER z|ZRANDMEMBER z -2 WITHSCORES"
    )]
    [InlineData(
        "CONFIG SET notify-keyspace-events Egx$|CONFIG GET notify-keyspace-events|CONFIG SET notify-keyspace-events KEA|CONFIG GET notify*|CONFIG SET slowlog-log-slower-than x|CONFIG SET slowlog-log-slower-than -2|CONFIG SET notify-keyspace-events ''|CONFIG GET slowlog-max-len|SLOWLOG GET x|SLOWLOG GET 1 2|SLOWLOG GET 0"
    )]
    [InlineData("WATCH a|SET a 1|DEL a|MULTI|EXEC|WATCH a|SET b 1|DEL a b|SET b 1|FLUSHDB|MULTI|EXEC")]
    [InlineData("SELECT 5|SET x 1|WATCH x|SELECT 1|SET x 2|SELECT 5|MULTI|PING|EXEC")]
    [InlineData(
        "ZADD z 10 ant 20 bee 30 cat 40 dog|ZRANGE z [bee [cat BYLEX|ZREVRANGEBYLEX z (dog (ant|ZLEXCOUNT z [c +|ZREMRANGEBYLEX z [x +|ZREMRANGEBYLEX z (ant [bee|ZRANGE z 0 -1"
    )]
    [InlineData(
        "INCRBYFLOAT a 0.024390243902439025|INCRBYFLOAT a -0.024390243902439025|HINCRBYFLOAT h f -0.024390243902439025|HINCRBYFLOAT h f 0.024390243902439025"
    )]
    [InlineData(
        "HRANDFIELD h|HRANDFIELD h 2|HSET h f v|HRANDFIELD h|HRANDFIELD h 5|HRANDFIELD h -3 WITHVALUES|HRANDFIELD h 0|HRANDFIELD h 1 x|HRANDFIELD h x|SET s 1|HRANDFIELD s"
    )]
    [InlineData(
        "SET a 1|EVAL_RO \"return redis.call('get', KEYS[1])\" 1 a|EVAL_RO \"return redis.pcall('del', 'a')\" 0|EVAL_RO 'return 1' 0|EVALSHA_RO e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0|EVALSHA_RO 123 0|EVAL_RO \"#!lua\\nreturn 1\" 0|GET a"
    )]
    [InlineData(
        "COMMAND LIST FILTERBY PATTERN getbi?|COMMAND LIST x|COMMAND INFO nothing|COMMAND GETKEYS BITOP AND a b c|COMMAND GETKEYS EVAL_RO x 1 a b"
    )]
    [InlineData(
        "SETBIT a x 1|SETBIT a 1 2|SETBIT a -1 1|GETBIT a 4294967296|BITPOS a 2|SET a x|BITCOUNT a 1|BITCOUNT a 0 1 x|BITOP NOT b a a|BITOP x b a|BITFIELD a GET u64 0|BITFIELD a GET u8|BITFIELD a OVERFLOW x|BITFIELD a|BITFIELD_RO a SET u8 0 1|LPUSH l x|BITFIELD l|BITOP OR b l"
    )]
    public async Task Typed_commands_are_answered_as_by_Redis(string requests)
    {
        var (redis, node) = await servers.Both(_used);
        foreach (var request in requests.Split('|'))
        {
            var (expected, actual) = (
                WithoutLine(redis.Say($"{request}\r\n")),
                WithoutLine(node.Say($"{request}\r\n"))
            );
            Assert.True(expected == actual, Tell(request, expected, actual));
        }
    }

    [RealRedisTheory]
    [InlineData(
        "return {table.getn({1, 2}), table.maxn({[7] = 1}), math.mod(7, 3), math.log10(100), loadstring('return 1')()}"
    )]
    [InlineData(
        "return {string.len(123), string.sub(12345, 2, 3), string.rep('x', -1), ('ab'):rep(2), string.find(1234, '3')}"
    )]
    [InlineData("return string.format('%% %d %5.2f %x %s', 3.7, 2.5, 255.5, 1.5)")]
    [InlineData("return {string.gsub('a b', '%w', function(word) return word:upper() end)}")]
    [InlineData("local all = {} for word in string.gmatch('a b', '%S+') do all[#all + 1] = word end return all")]
    [InlineData(
        "return {cjson.encode({1, nil, 3}), cjson.encode({1, a = 2}), cjson.encode({[2] = 'x'}), cjson.encode(1e15)}"
    )]
    [InlineData("return {(pcall(cjson.encode, 0 / 0)), (pcall(cjson.encode, {[99] = 1}))}")]
    [InlineData("return {cjson.decode('[1,null,3]'), cjson.encode(cjson.decode('{\"a\":null}')), type(cjson.null)}")]
    [InlineData("return {cmsgpack.pack({['1'] = 'a'}), cmsgpack.pack({[2] = 'b', [1] = 'a'})}")]
    [InlineData("return {bit.tohex(255, 2), bit.tohex(255, -4), bit.bswap(1)}")]
    [InlineData("return {pcall(redis.call, 'incrby', 'a', 'x')}")]
    [InlineData("return {ok = 'two\\r\\nlines'}")]
    [InlineData("return {map = {a = 1}}")]
    [InlineData("redis.setresp(2) return redis.REDIS_VERSION_NUM >= 0x070000")]
    [InlineData("math.randomseed(1) local a = math.random() math.randomseed(2) return a ~= math.random()")]
    [InlineData("return redis.call('incr', 'n' .. math.random(1e9))")]
    [InlineData("return redis.call('incr', table.concat(redis.call('time')))")]
    [InlineData(
        "redis.call('set', 'a', 1) redis.call('hset', 'h', 'f', 1) return redis.call('scan', 0, 'type', 'hash')"
    )]
    public async Task Scripts_are_answered_as_by_Redis(string script)
    {
        var (redis, node) = await servers.Both(_used);

        Assert.Equal(redis.Ask("EVAL", script, "0"), node.Ask("EVAL", script, "0"));
    }

    [RealRedisTheory]
    [InlineData("connected_clients", 1)]
    [InlineData("total_connections_received", 1)]
    [InlineData("total_commands_processed", 2)]
    public async Task Info_counts_as_that_of_Redis(string field, int more)
    {
        // No client of another test comes or goes here.
        await using var own = new RedisAndNode();
        await own.InitializeAsync();
        var (redis, node) = await own.Both(_used);
        var before = (Redis: Read(redis), Node: Read(node));

        await own.Both(_used);

        Assert.Equal((more, more), (Read(redis) - before.Redis, Read(node) - before.Node));

        int Read(RedisConversation server) => int.Parse(server.Ask("INFO").Split($"\n{field}:")[1].Split('\r')[0]);
    }

    [RealRedisTheory]
    [InlineData("*1\r\n$-1\r\n")]
    [InlineData("*1\r\n$2147483647\r\n")]
    [InlineData("*2147483648\r\n")]
    [InlineData("*x\r\n")]
    [InlineData("*1\r\nPING\r\n")]
    [InlineData("SET \"a b\r\n")]
    public async Task Bytes_that_are_no_request_end_the_connection_as_with_Redis(string bytes)
    {
        var (redis, node) = await servers.Both(_used);

        Assert.Equal(redis.Say(bytes), node.Say(bytes));
        Assert.Throws<EndOfStreamException>(node.Read);
    }

    /// <summary>Where a script returns what a command answers, its interpreter does not know the line of the call.</summary>
    private static string WithoutLine(string answer) =>
        answer.EndsWith(" on @user_script:1.", StringComparison.Ordinal) ? answer[..^3] + "." : answer;
}
