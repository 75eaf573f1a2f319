using Failover.Core.Store;
using Failover.Redis.Execution;

namespace Failover.Redis.Tests.Execution;

/// <summary>Which keys a command can reach, and commands on a whole database.</summary>
public sealed class KeyspaceTests
{
    private const string InSync = "application-in-sync";
    private const string Gate = "gate-0123456789abcdef";
    private const string TooLong = "-ERR the key is too long (failover.limits.key)";

    [Theory]
    [InlineData(1, 4)]
    [InlineData(1, 5)]
    [InlineData(3, 5)]
    public void A_flush_keeps_the_formations_own_state(int partitions, int level)
    {
        using var server = new TestServer(partitions, level: level);
        server.Node.Put(InSync, "\"1 app1\"");
        server.Node.Put(Gate, "7");

        Assert.Equal("+OK|:1|*1|$6|gate-7", server.Run("SET gate-7 x|DBSIZE|KEYS *"));
        Assert.Equal("+OK|+OK|:0|$-1", server.Run("FLUSHALL|FLUSHDB|DBSIZE|RANDOMKEY"));
        Assert.Equal("+OK", server.Client.Ask("EVAL", "return redis.call('flushall')", "0"));

        Assert.Equal("$6|1 app1|$1|7", server.Run($"GET {InSync}|GET {Gate}"));
    }

    [Theory]
    [InlineData("DEL other @")]
    [InlineData("SET @ x")]
    [InlineData("INCR @")]
    [InlineData("GETDEL @")]
    [InlineData("EXPIRE @ 1")]
    [InlineData("RENAME @ away")]
    [InlineData("COPY other @ REPLACE")]
    [InlineData("SUNIONSTORE @ none")]
    [InlineData("EVAL \"return redis.call('del', '@')\" 0")]
    public void No_command_changes_the_formations_own_state(string command)
    {
        using var server = new TestServer();
        server.Run("SET other 1");
        foreach (var key in (string[])[InSync, Gate])
        {
            server.Node.Put(key, "\"7\"");
            var before = server.Node.Find(key);

            var reply = server.Run(command.Replace("@", key, StringComparison.Ordinal));

            Assert.StartsWith("-ERR the key holds the formation's own state", reply, StringComparison.Ordinal);
            Assert.Equal((before, ":1"), (server.Node.Find(key), server.Run("EXISTS other")));
        }
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(3, 5)]
    public void No_key_of_database_0_is_a_key_of_another_database(int partitions, int level)
    {
        using var server = new TestServer(partitions, level: level);
        string[] names = ["db3\u001fcolor", "db0\u001fdb3\u001fcolor", "db0\u001fcolor"];
        server.Run("SELECT 3|SET color private|SELECT 0");

        foreach (var name in names)
            Assert.Equal("$-1+OK", server.Client.Ask("GET", name) + server.Client.Ask("SET", name, name));

        Assert.All(names, name => Assert.Equal($"${name.Length}|{name}", server.Client.Ask("GET", name)));
        Assert.Equal(names.Order(StringComparer.Ordinal), Names(server.Run("KEYS *")));
        Assert.All(Names(server.Run("SCAN 0 MATCH db3*")), name => Assert.Equal(names[0], name));
        Assert.NotNull(server.Node.Find(names[2]));
        Assert.Equal("+OK|:0|+OK|$7|private", server.Run("FLUSHDB|DBSIZE|SELECT 3|GET color"));

        static IEnumerable<string> Names(string reply) =>
            reply
                .Split('|')
                .Where(word => word.StartsWith("db", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal);
    }

    [Fact]
    public void Keys_and_a_flush_are_each_one_step_at_the_primary()
    {
        using var server = new TestServer();
        server.Client.Ask(["MSET", .. Enumerable.Range(0, 5000).SelectMany(i => new[] { $"k{i}", "1" })]);
        server.Run("SELECT 3|SET a 1|SELECT 0");
        var log = server.Node.Primaries!.Log;
        var entries = log.Count;
        var steps = server.Node.Unsent = System.Threading.Channels.Channel.CreateUnbounded<Action>();

        Assert.Equal("*1|$5|k4999", InOneStep("KEYS", "k4999*"));
        Assert.Equal("+OK", InOneStep("FLUSHALL"));

        Assert.Equal(entries + 1, log.Count);
        Assert.Equal(":0|+OK|:0", server.Run("DBSIZE|SELECT 3|DBSIZE"));

        string InOneStep(params string[] request)
        {
            server.Client.Send(request);
            steps.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20)).GetAwaiter().GetResult()();
            return server.Client.Read();
        }
    }

    [Fact]
    public void A_flush_is_ordered_with_the_other_writes_of_its_batch()
    {
        using var server = new TestServer();
        server.Run("SET committed 1|SELECT 3|SET kept 1|SELECT 0");
        var units = new PackedBuffer();
        new CommandUnit(UnitKind.Command).WriteTo(units, ["SET", "earlier", "1"]);
        new CommandUnit(UnitKind.Flush).WriteTo(units, [$"{DatabaseSet.Of(0).Bits}"]);
        new CommandUnit(UnitKind.Command).WriteTo(units, ["INCR", "committed"]);
        new CommandUnit(UnitKind.Command).WriteTo(units, ["APPEND", "earlier", "x"]);

        // A busy machine may end the turn early, and the rest is then submitted again.
        for (var rest = new PackedReader(units.Written); !rest.IsAtEnd; )
        {
            var payload = new Bytes(units.Written[rest.At..]);
            var result = server.Node.Primaries!.Run(default, new Command.Execute(payload, IsReadOnly: false));
            for (
                var replies = ((CommandResult.Reply)result).Bytes.Memory;
                !replies.IsEmpty;
                CommandUnitReply.Take(ref replies)
            )
            {
                CommandUnit.Read(ref rest);
                CommandUnit.ReadWords(ref rest, []);
            }
        }

        Assert.Equal("*2|$1|1|$1|x|+OK|:1", server.Run("MGET committed earlier|SELECT 3|EXISTS kept"));
    }

    [Fact]
    public void Commands_on_the_database_keep_their_place_in_a_transaction()
    {
        using var server = new TestServer();
        server.Run("SET a 1|MULTI|DBSIZE|RANDOMKEY|RENAME a b|SCAN 0|SET c 1|DBSIZE|FLUSHDB|RANDOMKEY|DBSIZE");

        Assert.Equal("*9|:1|$1|a|+OK|*2|$1|0|*1|$1|b|+OK|:2|+OK|$-1|:0", server.Run("EXEC"));
    }

    [Fact]
    public void A_scan_in_transactions_returns_each_key_once()
    {
        using var server = new TestServer();
        server.Client.Ask(["MSET", .. Enumerable.Range(0, 500).SelectMany(i => new[] { $"k{i}", "1" })]);
        var (seen, cursor) = (new List<string>(), "0");

        do
        {
            var page = server.Run($"MULTI|MSET k1 2 k2 2 k500 2|DEL k0|SCAN {cursor} COUNT 50|EXEC").Split('|');
            seen.AddRange(page.Where(word => word.StartsWith('k')));
            cursor = page[9];
        } while (cursor != "0");

        Assert.Equal(Enumerable.Range(1, 500).Select(i => $"k{i}").Order(), seen.Order());
    }

    [Fact]
    public void A_flush_notifies_each_key()
    {
        using var server = new TestServer();
        var subscriber = server.Connect();
        server.Run("SET a 1|CONFIG SET notify-keyspace-events Eg");
        subscriber.Ask("SUBSCRIBE", "__keyevent@0__:del");

        server.Run("FLUSHDB");

        Assert.Equal("*3|$7|message|$18|__keyevent@0__:del|$1|a", subscriber.Read());
    }

    [Fact]
    public void Below_protocol_level_5_a_flush_logs_only_deletions()
    {
        using var server = new TestServer(level: 4);

        server.Run("SET a 1|FLUSHALL");

        var effects = Effect.ReadAll(((Command.Effects)server.Node.Primaries!.Log[^1].Command).Changes);
        Assert.Equal(EffectKind.Delete, Assert.Single(effects).Kind);
    }

    [Theory]
    [InlineData("GET @|WATCH @|EXPIRE @ 9|DEL @", "$1|1|+OK|:1|:1")]
    [InlineData("GETDEL @", "$1|1")]
    [InlineData("RENAME @ short|GET short", "+OK|$1|1")]
    public void A_key_from_before_the_limit_was_lowered_can_be_read_and_deleted(string commands, string replies)
    {
        using var server = new TestServer();
        var key = new string('k', 2000);
        server.Node.Put(key, "\"1\"");

        Assert.Equal(replies, server.Run(commands.Replace("@", key, StringComparison.Ordinal)));

        Assert.Equal($"{TooLong}|{TooLong}", server.Run($"SET {key} 1|WATCH {key}"));
    }

    [Fact]
    public void In_cluster_mode_no_command_reaches_another_database()
    {
        using var server = new TestServer(isCluster: true);

        Assert.Equal(
            "+OK|-ERR Copying to another database is not allowed in cluster mode|:1",
            server.Run("SET a 1|COPY a a DB 1|COPY a b DB 0")
        );
        Assert.StartsWith(
            "-ERR SELECT is not allowed in cluster mode",
            server.Client.Ask("EVAL", "return redis.call('select', 1)", "0"),
            StringComparison.Ordinal
        );
    }
}
