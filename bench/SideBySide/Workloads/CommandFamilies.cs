using Failover.Fixtures;
using static Failover.Bench.SideBySide.Workloads.CommandTemplates;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Each family of Redis commands, on small and on large values. No row changes the size of its data by much.</summary>
internal static class CommandFamilies
{
    private const int Small = 1_000;
    private const int Large = ScrambledRange;

    public static IReadOnlyList<Workload> All { get; } =
    [
        Reads("GET str:#", Small),
        Reads("MGET str:# str:1 str:2 str:3 str:4 str:5 str:6 str:7", Small),
        Writes("SET str:# @70 EX 3600", Small),
        Writes("INCRBY count:# 3", Small),
        Writes("SET tmp:# @20; APPEND tmp:# @20; GETDEL tmp:#", Small),
        Reads("GET medium:#", 50, depth: 1),
        Writes("SET medium:# @60000", 50, depth: 1),
        Reads("GET huge:#", 8, depth: 1),
        Writes("SET huge:# @900000", 8, depth: 1),
        Reads("GETRANGE huge:0 700000 700999", 1),
        Writes("SETRANGE huge:0 # @30", Large),
        Reads("GETBIT huge:1 %", Large),
        Writes("SETBIT huge:1 % 1", Large),
        Writes("BITFIELD huge:1 INCRBY u8 % 1", Large),
        Reads("BITCOUNT huge:1", 1, depth: 1),
        Writes("BITOP XOR xor medium:1 medium:2", 1, depth: 1),
        Reads("EXISTS str:#; TTL str:#; TYPE str:#", Small),
        Writes("EXPIRE str:# 3600", Small),
        Writes("RENAME hash:# moved:#; RENAME moved:# hash:#", Small),
        Reads("SCAN 0 COUNT 100", 1, depth: 1),
        Reads("HGET hash:# f3", Small),
        Reads("HGETALL hash:#", Small),
        Writes("HSET hash:# f3 @24", Small),
        Reads("HGET hash f#", Large),
        Writes("HSET hash f# @24", Large),
        Writes("HINCRBY hash n# 1; HDEL hash n#", Large),
        Reads("HSCAN hash 0 COUNT 100", 1, depth: 1),
        Reads("HGETALL hash", 1, depth: 1),
        Reads("LRANGE list:# 0 -1", Small),
        Writes("LPUSH list:# @30; RPOP list:#", Small),
        Writes("LMOVE list list LEFT RIGHT", 1),
        Reads("LINDEX list #", Large),
        Writes("LSET list # @30", Large),
        Reads("LRANGE list 1000 2999", 1, depth: 1),
        Reads("LPOS list missing MAXLEN 5000", 1, depth: 1),
        Reads("SISMEMBER ints:# 1077", Small),
        Reads("SMEMBERS ints:#", Small),
        Writes("SADD ints:# 5; SREM ints:# 5", Small),
        Reads("SMEMBERS set:#", Small),
        Reads("SINTER ints:# ints:1", Small, depth: 1),
        Reads("SUNION set:# set:1", Small, depth: 1),
        Reads("SISMEMBER set m#", Large),
        Reads("SRANDMEMBER set", 1),
        Writes("SADD set x#; SREM set x#", Large),
        Reads("SINTER set:# set", Small, depth: 1),
        Reads("SDIFF set:# set", Small, depth: 1),
        Reads("ZRANGE zset:# 0 -1 WITHSCORES", Small),
        Writes("ZINCRBY zset:# 1 m7", Small),
        Reads("ZUNION 2 zset:# zset:1", Small, depth: 1),
        Reads("ZSCORE zset m#", Large),
        Reads("ZRANK zset m#", Large),
        Reads("ZRANGE zset # +inf BYSCORE LIMIT 0 20", Large),
        Writes("ZINCRBY zset 1 m#", Large),
        Writes("ZADD zset -1 x#; ZPOPMIN zset", Large),
        Reads("SORT list:# ALPHA", Small, depth: 1),
        Writes("XADD stream:# MAXLEN 20 * user # action @12", Small),
        Reads("XRANGE stream # + COUNT 1", Large),
        Reads("XRANGE stream # + COUNT 200", Large, depth: 1),
        Writes("XADD stream MAXLEN ~ 300000 * user # action @12", Large),
        Writes("XADD jobs MAXLEN 1000 * job #; XREADGROUP GROUP g c NOACK STREAMS jobs >", 1),
        Writes("MULTI; INCR count:#; HSET hash:# f3 @24; EXEC", Small),
        Writes("EVAL return(redis.call('incr',KEYS[1])) 1 count:#", Small),
    ];

    public static async Task Load(RedisConversation server)
    {
        IEnumerable<string[]> commands =
        [
            .. Each(Small, "SET str:# @70"),
            .. Each(50, "SET medium:# @60000"),
            .. Each(8, "SET huge:# @900000"),
            .. Collections("HSET hash", 10, "f# @24"),
            .. Collections("RPUSH list", 40, "@30"),
            .. Collections("SADD set", 60, "m#"),
            .. Collections("ZADD zset", 30, "% m#"),
            .. ManyCollections("SADD ints", Small, 150, "10#"),
            .. Each(Large, "XADD stream #-1 user % action @12"),
            ["XGROUP", "CREATE", "jobs", "g", "$", "MKSTREAM"],
        ];
        await Send(commands, server);
    }

    private static Workload Reads(string commands, int keys, int depth = 16) =>
        Writes(commands, keys, depth) with
        {
            Writes = false,
        };

    private static Workload Writes(string commands, int keys, int depth = 16) =>
        new($"`{commands}`", n => [.. commands.Split("; ").Select(command => Words(command, n))])
        {
            Connections = 8,
            Depth = depth,
            Keys = keys,
        };

    /// <summary>Many small collections, whose keys end in a number, and a large one.</summary>
    private static IEnumerable<string[]> Collections(string add, int small, string element) =>
        ManyCollections(add, Small, small, element).Concat(OneCollection(add, Large, element));
}
