namespace Failover.Redis.Tests.Execution;

/// <summary><c>WATCH</c> on a key that is missing both then and at <c>EXEC</c>.</summary>
public sealed class MissingKeyWatchTests
{
    private const string Aborted = "+OK|+QUEUED|*-1";
    private const string Executed = "+OK|+QUEUED|*1|+OK";

    private readonly long[] _slots = MissingKeyWatches.NewSlots();
    private readonly ReplicatedMap _map = new();
    private readonly Keyspace _keys = new();

    public MissingKeyWatchTests() => _keys.Open(_map.Entries, now: 1);

    [Theory]
    [InlineData("SET k 1|DEL k", Aborted)]
    [InlineData("SET k 1|PEXPIRE k 0", Aborted)]
    [InlineData("SET a 1|RENAME a k|RENAME k a", Aborted)]
    [InlineData("SET a 1|COPY a k|GETDEL k", Aborted)]
    [InlineData("RPUSH k v|LPOP k", Aborted)]
    [InlineData("HSET k f v|HDEL k f", Aborted)]
    [InlineData("XADD k * f v|UNLINK k", Aborted)]
    [InlineData("INCR k|FLUSHALL", Aborted)]
    [InlineData("MULTI|SADD k m|SPOP k|EXEC", Aborted)]
    [InlineData("SET k 1|DEL k|WATCH k", Aborted)]
    [InlineData("DEL k|LPOP k|SET k 1 XX|WATCH k", Executed)]
    [InlineData("SET a 1|DEL a|SET a 1|FLUSHALL|SELECT 1|SET k 1|DEL k", Executed)]
    public void Only_a_write_of_the_key_aborts_the_transaction(string meanwhile, string expected)
    {
        using var server = new TestServer();
        server.Run("WATCH k");

        var other = server.Connect();
        foreach (var request in meanwhile.Split('|'))
            Assert.NotEqual('-', other.Ask(request.Split(' '))[0]);

        Assert.Equal(expected, server.Run("MULTI|SET k 2|EXEC"));
        Assert.Equal($"+OK|{Executed}", server.Run("WATCH k|MULTI|SET k 2|EXEC"));
    }

    [Theory]
    [InlineData("SET k 2", "k", true)]
    [InlineData("GET k", "k", true)]
    [InlineData("SET k 2", "other", false)]
    public void A_transaction_on_the_clients_node_is_checked_by_the_primary(string command, string key, bool aborts)
    {
        using var server = new TestServer(partitions: 4);
        server.Run("WATCH k");
        server.Node.BeforeWrite = () =>
        {
            server.Node.Put(key, "1");
            server.Node.Primaries!.Write(new Command.Transaction([], [new(key, null)]));
        };

        var replies = server.Run($"MULTI|KEYS none*|{command}|EXEC");

        Assert.Equal("+OK|+QUEUED|+QUEUED|" + (aborts ? "*-1" : "*2|*0|+OK"), replies);
    }

    [Fact]
    public void Below_level_5_a_watch_uses_only_versions_and_survives_the_upgrade()
    {
        using var server = new TestServer(level: 4);
        server.Run("WATCH k|SET k 1|DEL k");

        server.Node.Current = server.Node.Current with { Level = 5 };

        Assert.Equal(Executed, server.Run("MULTI|SET k 2|EXEC"));
    }

    [Fact]
    public void A_key_that_has_expired_again_ends_the_watch_before_it_is_deleted()
    {
        var token = Watch(_map, "k");
        _keys.Set("k", new Value(DataType.Json, "1"), deadline: 2);

        Commit(now: 3);

        Assert.Equal((false, false), (_keys.Find("k").Exists, _keys.HasStayedMissing("k", token)));
    }

    [Fact]
    public void Deleting_a_key_that_had_expired_before_the_watch_does_not_end_it()
    {
        _keys.Set("k", new Value(DataType.Json, "1"), deadline: 2);
        Commit(now: 3);
        var token = Watch(_map, "k");

        _keys.Reclaim("k");
        Commit(now: 3);

        Assert.True(_keys.HasStayedMissing("k", token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_earlier_in_the_same_batch_ends_the_watch(bool isFlushed)
    {
        var token = Watch(_map, "k");
        _keys.Set("k", new Value(DataType.Json, "1"));
        _keys.NextEntry();

        if (isFlushed)
            _keys.Flush(DatabaseSet.All);
        else
            _keys.Delete("k");

        Assert.False(_keys.HasStayedMissing("k", token));
    }

    [Fact]
    public void A_token_is_invalid_at_another_replica_and_after_a_snapshot_is_installed()
    {
        var token = Watch(_map, "k");
        var other = new ReplicatedMap(_map.Snapshot());
        _keys.Open(other.Entries, now: 1);

        Assert.False(_keys.HasStayedMissing("k", token));
        var later = Watch(other, "k", seed: 1L << 40);
        Assert.Equal((false, true), (_keys.HasStayedMissing("k", token), _keys.HasStayedMissing("k", later)));
    }

    [Fact]
    public void A_hundred_watches_outlast_a_million_writes_of_other_keys()
    {
        var watches = new MissingKeyWatches(_slots, seed: 0);
        var tokens = Enumerable.Range(0, 100).ToDictionary(i => $"lock:{i}", i => watches.Watch($"lock:{i}"));

        for (var i = 0; i < 1_000_000; i++)
            watches.Written($"job:{i}");

        Assert.All(tokens, token => Assert.True(watches.IsValid(token.Key, token.Value)));
    }

    [Fact]
    public void No_write_is_missed_when_there_are_more_watches_than_slots()
    {
        var watches = new MissingKeyWatches(_slots, seed: 0);
        var tokens = Enumerable.Range(0, 4 * _slots.Length).Select(i => watches.Watch($"k{i}")).ToArray();

        for (var i = 0; i < tokens.Length; i++)
        {
            watches.Written($"k{i}");
            Assert.False(watches.IsValid($"k{i}", tokens[i]));
        }
    }

    private long Watch(ReplicatedMap map, Bytes key, long seed = 0) =>
        (map.Entries.Watches ??= new(_slots, seed)).Watch(key);

    private void Commit(long now)
    {
        _map.ApplyExecuted(_keys.Now, new Bytes(_keys.Effects.Span.ToArray()), version: 1);
        _keys.Open(_map.Entries, now);
    }
}
