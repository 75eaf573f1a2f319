using System.Collections.Frozen;
using System.Globalization;
using System.Text;

namespace Failover.Node.Redis;

/// <summary>The commands that are offered, and how many words each has, itself among them; a negative number: so many, or more.</summary>
internal static class CommandTable
{
    private static readonly FrozenDictionary<(string Name, string? Subcommand), int> Words = """
        GET 2 MGET -2 STRLEN 2 GETRANGE 4 SUBSTR 4 SETRANGE 4 SET -3 SETEX 4 PSETEX 4 SETNX 3 GETSET 3 GETDEL 2 GETEX -2 MSET -3
        MSETNX -3 APPEND 3 INCR 2 DECR 2 INCRBY 3 DECRBY 3 INCRBYFLOAT 3
        EXPIRE -3 PEXPIRE -3 EXPIREAT -3 PEXPIREAT -3 PERSIST 2 TTL 2 PTTL 2 EXPIRETIME 2 PEXPIRETIME 2
        DEL -2 UNLINK -2 EXISTS -2 TOUCH -2 TYPE 2 RENAME 3 RENAMENX 3 COPY -3 SELECT 2 TIME 1
        HSET -4 HMSET -4 HSETNX 4 HGET 3 HMGET -3 HGETALL 2 HKEYS 2 HVALS 2 HLEN 2 HEXISTS 3 HSTRLEN 3 HDEL -3 HINCRBY 4
        HINCRBYFLOAT 4 HSCAN -3
        EVAL -3 EVALSHA -3 SCRIPT -2 MULTI 1 EXEC 1 DISCARD 1 WATCH -2 UNWATCH 1
        DBSIZE 1 KEYS 2 SCAN -2 RANDOMKEY 1 FLUSHDB -1 FLUSHALL -1
        PING -1 ECHO 2 AUTH -2 HELLO -1 QUIT -1 RESET 1 CLIENT -2 COMMAND -1 CONFIG -2 INFO -1 ROLE 1 WAIT 3
        SUBSCRIBE -2 PSUBSCRIBE -2 UNSUBSCRIBE -1 PUNSUBSCRIBE -1 PUBLISH 3 SENTINEL -2 PUBSUB -2
        SCRIPT|LOAD 3 SCRIPT|EXISTS -3 SCRIPT|FLUSH -2 COMMAND|COUNT 2 COMMAND|DOCS -2 COMMAND|INFO -2 COMMAND|LIST -2
        PUBSUB|CHANNELS -2 PUBSUB|NUMSUB -2 PUBSUB|NUMPAT 2
        CONFIG|GET -3 CONFIG|SET -4 CONFIG|RESETSTAT 2
        CLIENT|SETNAME 3 CLIENT|GETNAME 2 CLIENT|ID 2 CLIENT|SETINFO 4 CLIENT|NO-EVICT 3 CLIENT|NO-TOUCH 3
        """.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Chunk(2).ToFrozenDictionary(
        c => c[0].Split('|') is [var name, var subcommand] ? (name, subcommand) : (c[0], null),
        c => int.Parse(c[1], CultureInfo.InvariantCulture)
    );

    private static readonly FrozenSet<string> WithSubcommands = Words
        .Keys.Where(command => command.Subcommand is not null)
        .Select(command => command.Name)
        .ToFrozenSet();

    public static FrozenSet<string> Names { get; } = Words.Keys.Select(command => command.Name).ToFrozenSet();

    /// <returns>Null if there is such a command, and it may have so many words.</returns>
    public static string? WhyNot(byte[][] request)
    {
        var name = RedisValue.ToWord(request[0]);
        if (!Words.TryGetValue((name, null), out var words))
            return Unknown(request);
        if (request.Length == 1 || !WithSubcommands.Contains(name))
            return MayHave(request.Length, words) ? null : WrongNumber(request[0]);
        return !Words.TryGetValue((name, RedisValue.ToWord(request[1])), out words)
                ? $"ERR unknown subcommand '{Encoding.UTF8.GetString(request[1])}'. Try {name} HELP."
            : MayHave(request.Length, words) ? null
            : WrongNumber([.. request[0], (byte)'|', .. request[1]]);
    }

    public static string WrongNumber(byte[] name) =>
        $"ERR wrong number of arguments for '{Encoding.UTF8.GetString(name).ToLowerInvariant()}' command";

    private static bool MayHave(int length, int words) => words >= 0 ? length == words : length >= -words;

    private static string Unknown(byte[][] request)
    {
        const int most = 128;
        var args = "";
        foreach (var arg in request.Skip(1).TakeWhile(_ => args.Length < most).Select(Encoding.UTF8.GetString))
            args += $"'{(arg.Length + args.Length > most ? arg[..(most - args.Length)] : arg)}' ";
        var name = Encoding.UTF8.GetString(request[0]);
        return $"ERR unknown command '{(name.Length > most ? name[..most] : name)}', with args beginning with: {args}";
    }
}
