using Failover.Redis.Execution;
using Failover.Redis.Server;

namespace Failover.Redis.Tests.Server;

/// <summary>Every command and subcommand, with every role.</summary>
public sealed class CommandRoleTests : IDisposable
{
    /// <summary>From the lowest role up. A new command fails the test until it is listed here.</summary>
    private static readonly (string? Token, string Commands)[] Roles =
    [
        (null, "AUTH HELLO QUIT RESET"),
        (
            SavedTokens.Read,
            """
            ASKING BITCOUNT BITFIELD_RO BITPOS GETBIT HRANDFIELD
            CLIENT|GETNAME CLIENT|ID CLIENT|INFO CLIENT|LIST CLIENT|NO-EVICT CLIENT|NO-TOUCH CLIENT|SETINFO CLIENT|SETNAME
            CLUSTER|INFO CLUSTER|KEYSLOT CLUSTER|MYID CLUSTER|MYSHARDID CLUSTER|NODES CLUSTER|REPLICAS CLUSTER|SHARDS
            CLUSTER|SLAVES CLUSTER|SLOTS COMMAND|COUNT COMMAND|DOCS COMMAND|GETKEYS COMMAND|INFO COMMAND|LIST CONFIG|GET DBSIZE
            DISCARD ECHO EXEC EXISTS EXPIRETIME GET GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HSCAN HSTRLEN HVALS INFO KEYS
            LINDEX LLEN LPOS LRANGE MEMORY|USAGE MGET MULTI PEXPIRETIME PING PSUBSCRIBE PTTL PUBSUB|CHANNELS PUBSUB|NUMPAT
            PUBSUB|NUMSUB PUNSUBSCRIBE RANDOMKEY READONLY READWRITE ROLE SCAN SCARD SCRIPT|EXISTS SDIFF SELECT SENTINEL SINTER
            SINTERCARD SISMEMBER SLOWLOG|GET SLOWLOG|LEN SMEMBERS SMISMEMBER SORT_RO SRANDMEMBER SSCAN STRLEN SUBSCRIBE SUBSTR
            SUNION TIME TOUCH TTL TYPE UNSUBSCRIBE UNWATCH WAIT WATCH XINFO|CONSUMERS XINFO|GROUPS XINFO|STREAM XLEN XPENDING
            XRANGE XREAD XREVRANGE ZCARD ZCOUNT ZDIFF ZINTER ZINTERCARD ZLEXCOUNT ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX
            ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION
            """
        ),
        (
            SavedTokens.Write,
            """
            APPEND BITFIELD BITOP EVAL_RO EVALSHA_RO SETBIT
            BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN COPY DECR DECRBY DEL EVAL EVALSHA EXPIRE EXPIREAT
            FLUSHALL FLUSHDB GETDEL GETEX GETSET HDEL HINCRBY HINCRBYFLOAT HMSET HSET HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE
            LMPOP LPOP LPUSH LPUSHX LREM LSET LTRIM MSET MSETNX PERSIST PEXPIRE PEXPIREAT PSETEX PUBLISH RENAME RENAMENX RPOP
            RPOPLPUSH RPUSH RPUSHX SADD SCRIPT|LOAD SDIFFSTORE SET SETEX SETNX SETRANGE SINTERSTORE SMOVE SORT SPOP SREM
            SUNIONSTORE UNLINK XACK XADD XAUTOCLAIM XCLAIM XDEL XGROUP|CREATE XGROUP|CREATECONSUMER XGROUP|DELCONSUMER
            XGROUP|DESTROY XGROUP|SETID XREADGROUP XSETID XTRIM ZADD ZDIFFSTORE ZINCRBY ZINTERSTORE ZMPOP ZPOPMAX ZPOPMIN
            ZRANGESTORE ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZUNIONSTORE
            """
        ),
        (SavedTokens.Admin, "CLIENT|KILL CONFIG|RESETSTAT CONFIG|SET SCRIPT|FLUSH SCRIPT|KILL SLOWLOG|RESET"),
    ];

    private readonly SavedTokens _file = new();
    private readonly TestServer _server;

    public CommandRoleTests() => _server = new TestServer(isCluster: true, saved: _file);

    public void Dispose()
    {
        _server.Dispose();
        _file.Dispose();
    }

    [Fact]
    public void Each_command_admits_its_role_and_those_above_it()
    {
        var commands = (
            from spec in CommandTable.All.Concat(ClusterCommands.All)
            from form in spec.Subcommands?.Select(sub => (Name: $"{spec.Name}|{sub.Key}", Arity: sub.Value))
                ?? [(spec.Name, spec.Arity)]
            select form
        )
            .Distinct()
            .ToArray();
        var needs = Roles
            .SelectMany((role, rank) => role.Commands.Split(' ', '\n').Select(name => (name, rank)))
            .ToDictionary();
        Assert.Equal(needs.Keys.Order(), commands.Select(c => c.Name).Order());

        foreach (var (name, arity) in commands)
        foreach (var (rank, (token, _)) in Roles.Index())
        {
            using var client = RedisConversation.Open(_server.EndPoint);
            // A transaction checks a command without running it, so nothing blocks.
            if (token is not null)
                Assert.Equal(("+OK", "+OK"), (client.Ask("AUTH", token), client.Ask("MULTI")));
            var reply = client.Ask([.. name.Split('|').Concat(Enumerable.Repeat("1", 9)).Take(Math.Abs(arity))]);

            var refusal =
                reply.StartsWith("-NOPERM", StringComparison.Ordinal) ? "NOPERM"
                : reply is "-NOAUTH Authentication required." ? "NOAUTH"
                : null;
            var expected =
                rank >= needs[name] ? null
                : token is null ? "NOAUTH"
                : "NOPERM";
            Assert.Equal((name, rank, expected), (name, rank, refusal));
        }
    }

    [Fact]
    public void A_refused_command_aborts_its_transaction() =>
        Assert.Equal(
            "+OK|+OK|-NOPERM User grafana has no permissions to run the 'set' command"
                + "|-EXECABORT Transaction discarded because of previous errors.|$-1",
            _server.Run($"AUTH {SavedTokens.Read}|MULTI|SET k v|EXEC|GET k")
        );

    [Fact]
    public void A_removed_token_counts_no_more_on_an_open_connection()
    {
        var other = _server.Connect();
        Assert.Equal(("+OK", "+OK"), (_server.Run($"AUTH {SavedTokens.Write}"), other.Ask("AUTH", SavedTokens.Admin)));

        _file.Save($"alice admin {SavedTokens.Admin}");

        Assert.Equal("-NOAUTH the token was revoked", _server.Client.Read());
        Assert.Equal("+PONG", other.Ask("PING"));
    }
}
