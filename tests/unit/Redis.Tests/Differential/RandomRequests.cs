using System.Security.Cryptography;
using System.Text;

namespace Failover.Redis.Tests.Differential;

/// <summary>Requests as clients might send them, some of them wrong, the same for the same seed.</summary>
/// <remarks>
/// No two lifetimes end within days of each other, whether they are given as a duration or as a moment. So which of two is longer
/// does not depend on how fast the test runs.
/// </remarks>
internal sealed class RandomRequests(int seed, string[] forms)
{
    private const long Step = 1_000_000;

    /// <summary>
    /// What each word stands for: <c>k</c> a key, <c>v</c> a value, <c>f</c> a field, <c>i</c> a number that may be none, <c>s</c> a
    /// small one, <c>t</c> seconds and <c>m</c> milliseconds of a long time, <c>T</c> and <c>M</c> the moment when one ends, <c>x</c> a
    /// fraction, <c>d</c> a database, <c>p</c> a pattern, <c>l</c> a script, <c>h</c> its hash, <c>c</c> a setting.
    /// For collections: <c>K</c> a key, <c>e</c> an element, <c>n</c> an index, <c>z</c> a score, <c>r</c> a bound of scores, <c>L</c> one of
    /// members, <c>I</c> a stream ID, <c>N</c> a growing one, <c>g</c> a group, <c>u</c> a consumer, <c>w</c> a short timeout.
    /// Alternatives are separated by slashes. Parts in brackets may be missing; a plus: several times.
    /// </summary>
    public static readonly string[] OnKeys =
    [
        "GET k",
        "GET k",
        "MGET k+",
        "STRLEN k",
        "GETRANGE k i i",
        "SUBSTR k i i",
        "SETRANGE k s v",
        "SET k v",
        "SET k v",
        "SET k v [NX] [XX] [GET] [KEEPTTL] [EX_t]",
        "SET k v [GET] [PX_m] [EXAT_T] [PXAT_M]",
        "SETEX k t v",
        "PSETEX k m v",
        "SETNX k v",
        "GETSET k v",
        "GETDEL k",
        "GETEX k [PERSIST] [EX_t] [PX_m]",
        "GETEX k [EXAT_T] [PXAT_M]",
        "MSET kv+",
        "MSETNX kv+",
        "APPEND k v",
        "GETBIT k s",
        "SETBIT k s 0/1",
        "BITCOUNT k",
        "BITPOS k 0/1 [s]",
        "BITOP AND/OR/XOR k k+",
        "BITFIELD k SET/INCRBY u8/i5 s s",
        "BITFIELD_RO k GET u8/i5 s",
        "INCR k",
        "DECR k",
        "INCRBY k i",
        "DECRBY k i",
        "INCRBYFLOAT fraction x",
        "EXPIRE k t [NX] [XX] [GT] [LT]",
        "PEXPIRE k m [XX]",
        "EXPIREAT k T [GT]",
        "EXPIREAT k 1000000000",
        "PEXPIREAT k M [LT]",
        "PERSIST k",
        "TTL k",
        "PTTL k",
        "EXPIRETIME k",
        "PEXPIRETIME k",
        "DEL k+",
        "UNLINK k",
        "EXISTS k+",
        "TOUCH k+",
        "TYPE k",
        "RENAME k k",
        "RENAMENX k k",
        "COPY k k [REPLACE] [DB_d]",
        "SELECT d",
        "HSET k fv+",
        "HSET k fv+",
        "HMSET k fv+",
        "HSETNX k f v",
        "HGET k f",
        "HMGET k f+",
        "HGETALL k",
        "HKEYS k",
        "HVALS k",
        "HLEN k",
        "HEXISTS k f",
        "HSTRLEN k f",
        "HRANDFIELD k 0",
        "HDEL k f+",
        "HINCRBY k f i",
        "HINCRBYFLOAT k fraction x",
        "HSCAN k 0 [MATCH_p] [COUNT_s]",
        "MULTI",
        "EXEC",
        "EXEC",
        "DISCARD",
        "WATCH k+",
        "UNWATCH",
        "DBSIZE",
        "KEYS p",
        "FLUSHDB",
        "PING [v]",
        "ECHO v",
        "CLIENT GETNAME",
        "PUBLISH k v",
    ];

    /// <summary>Commands on the server, on the connection and on all keys, and some that give them something to find.</summary>
    public static readonly string[] OnServer =
    [
        "MSET kv+",
        "MSET kv+",
        "HSET k fv+",
        "SETEX k t v",
        "SELECT d",
        "SCAN 0 [MATCH_p] [COUNT_s] [TYPE_hash] [TYPE_string]",
        "RANDOMKEY",
        "FLUSHALL [ASYNC] [SYNC]",
        "TIME",
        "INFO keyspace",
        "ROLE",
        "WAIT 0 s",
        "EVAL l 1 k v",
        "EVAL_RO l 1 k v",
        "EVAL l i k v",
        "EVALSHA h 1 k v",
        "EVALSHA_RO h 1 k v",
        "SCRIPT LOAD l",
        "SCRIPT EXISTS h+",
        "SCRIPT FLUSH [ASYNC] [SYNC]",
        "AUTH default v",
        "HELLO i [SETNAME_f]",
        "RESET",
        "CLIENT SETNAME f",
        "CLIENT GETNAME",
        "CLIENT ID",
        "CLIENT NO-EVICT [on] [v]",
        "CONFIG GET c+",
        "CONFIG RESETSTAT",
        "CLIENT KILL ID 987654321 [TYPE_normal] [SKIPME_v] [USER_default]",
        "CLIENT KILL v",
        "CLIENT LIST TYPE [master] master/c",
        "SLOWLOG RESET",
        "COMMAND COUNT",
        "QUIT [v]",
    ];

    public static readonly string[] OfListener =
    [
        "SUBSCRIBE k+",
        "PSUBSCRIBE p+",
        "UNSUBSCRIBE k k k",
        "PUNSUBSCRIBE p p p",
    ];

    public static readonly string[] OfPublisher =
    [
        "PUBLISH k v",
        "PUBSUB CHANNELS [p]",
        "PUBSUB NUMSUB k+",
        "PUBSUB NUMPAT",
    ];

    private static readonly string[] Scripts =
    [
        "return {KEYS, ARGV}",
        "return cjson.encode({ARGV[1], nil, KEYS[1]})",
        "return cmsgpack.pack(KEYS, ARGV)",
        "return string.upper(ARGV[1] or '') .. string.lower(KEYS[1] or '')",
        "return redis.status_reply(redis.sha1hex(ARGV[1] or ''))",
        "local all = redis.call('keys', '?') for _, key in ipairs(all) do redis.call('del', key) end return #all",
    ];
    private static readonly string[] Settings =
    [
        "databases",
        "maxmemory",
        "maxmemory-pol*",
        "timeout",
        "save",
        "nothing",
    ];

    private static readonly string[] Keys = ["a", "b", "c", "k:1", "k:2", "{t}1", "{t}2", "gr\u00c3\u00bcn"];
    private static readonly string[] Fields = ["f", "g", "h", "", "1", "gr\u00c3\u00bcn", "a\"b\\c", "+1"];
    private static readonly string[] Patterns = ["*", "a", "k:*", "?", "[a-b]", "[^a]", "\\a", "*1", "gr??n", "k:[12]"];
    private static readonly string[] Numbers =
    [
        "0",
        "1",
        "-1",
        "2",
        "-3",
        "10",
        "7",
        "+1",
        "007",
        "-0",
        " 1",
        "1 ",
        "x",
        "",
        "1.5",
        "9223372036854775807",
        "-9223372036854775808",
        "9223372036854775808",
        "-2",
        "3",
    ];
    private static readonly string[] Fractions = ["1", "0.5", "-2.5", "3.0", "10.25", "1e1", "x", "", "-0.125", "5"];
    private static readonly string[] Values =
    [
        "",
        "hello",
        "Hello World",
        "gr\u00c3\u00bcn",
        "\u0000\u00ff\u0080",
        "a\r\nb",
        "{\"a\":1}",
        "\"quoted\"",
        "\\",
        "5",
        "true",
        "null",
        "3.14",
        "\u0001\u001f",
    ];

    private static readonly string[] Elements = ["a", "b", "c", "d", "aa", "", "1", "2", "10", "\u00ff\u0000"];
    private static readonly string[] Scores =
    [
        .. "inf -inf +inf nan x 1.5 -2.25 0.1 1e3 1e-7 0.00001234 123456789.123456789 1e20 3e25 9007199254740993".Split(
            ' '
        ),
    ];

    private readonly Random _random = new(seed);
    private readonly long _start = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
    private readonly HashSet<long> _times = [];
    private int _lastId;

    /// <summary>Its words, of which each letter is a byte.</summary>
    public string[] Next()
    {
        var request = Pick(forms).Split(' ').SelectMany(Words).ToList();
        // Now and then there is a word too many, or one is missing.
        if (_random.Next(50) == 0 && request[0] is not ("EXEC" or "DISCARD"))
            request.Add("x");
        else if (_random.Next(50) == 0 && request.Count > 1)
            request.RemoveAt(request.Count - 1);
        if (_random.Next(4) == 0)
            request[0] = request[0].ToLowerInvariant();
        return [.. request];
    }

    private IEnumerable<string> Words(string form)
    {
        if (form[0] == '[')
            return _random.Next(4) == 0 ? form[1..^1].Split('_').SelectMany(Words) : [];
        if (form.Contains('/', StringComparison.Ordinal))
            return Pick(form.Split('/')).Split('_').SelectMany(Words);
        return form is [_, .., '+']
            ? Enumerable.Range(0, _random.Next(1, 4)).SelectMany(_ => form[..^1].Select(Word)).ToArray()
            : [form.Length == 1 ? Word(form[0]) : form];
    }

    private string Word(char form) =>
        form switch
        {
            'k' => Pick(Keys),
            'f' => Pick(Fields),
            'v' => _random.Next(2) == 0 ? Pick(Values) : Pick(Numbers),
            'i' => Pick(Numbers),
            's' => $"{_random.Next(-1, 20)}",
            'x' => Pick(Fractions),
            'p' => Pick(Patterns),
            'l' => Pick(Scripts),
#pragma warning disable CA5350 // The protocol names scripts so.
            'h' => Convert.ToHexStringLower(SHA1.HashData(Encoding.ASCII.GetBytes(Pick(Scripts)))),
#pragma warning restore CA5350
            'c' => Pick(Settings),
            'd' => $"{_random.Next(0, 20) switch { < 15 => 0, < 18 => 1, 18 => 15, _ => 16 }}",
            't' => _random.Next(10) == 0 ? Pick(["0", "-1", "x"]) : $"{NextTime()}",
            'm' => _random.Next(10) == 0 ? Pick(["0", "-1", "x"]) : $"{NextTime() * 1000}",
            'T' => $"{_start + NextTime()}",
            'M' => $"{(_start + NextTime()) * 1000}",
            'K' => Pick(["a", "a", "a", "b", "b", "c"]),
            'e' => _random.Next(40) == 0 ? new string('e', 700) : Pick(Elements),
            'n' => _random.Next(20) == 0 ? Pick(Numbers) : $"{_random.Next(-4, 7)}",
            'z' => _random.Next(5) == 0 ? Pick(Scores) : $"{_random.Next(-2, 5)}",
            'r' => (_random.Next(4) == 0 ? "(" : "") + Pick(["-inf", "+inf", Word('z'), Word('z')]),
            'L' => Pick(["-", "+", $"[{Word('e')}", $"({Word('e')}", $"[{Word('e')}", Word('e')]),
            'N' => Pick([$"{++_lastId}-0", $"{_lastId}-*", $"{_lastId}", $"{_lastId}-1", Word('I')]),
            'I' => _random.Next(6) == 0
                ? Pick(["-", "+", "0", "0-0", "x", $"({_lastId}", "(0-0", "1-x"])
                : $"{Math.Max(0, _lastId - _random.Next(5))}-{_random.Next(5) / 4}",
            'g' => Pick(["g", "g", "g", "other"]),
            'u' => Pick(["alice", "bob", "al"]),
            'w' => _random.Next(5) == 0 ? Pick(["-1", "x", ""]) : "0.001",
            _ => form.ToString(),
        };

    /// <returns>Seconds.</returns>
    private long NextTime()
    {
        while (true)
        {
            var time = _random.Next(1, 5000) * Step;
            if (_times.Add(time))
                return time;
        }
    }

    private string Pick(string[] some) => some[_random.Next(some.Length)];
}
