using Failover.Core;
using Failover.Core.Memory;
using Failover.Core.Store;
using Failover.Redis.Commands;
using Failover.Redis.Execution;

namespace Failover.Redis.Tests;

/// <summary>Large collections and large changes stay within their memory.</summary>
public sealed class LargeValueTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly RedisLimits _limits = new(1024, 1 << 20, 8 << 20, new(new(1L << 32))) { ScriptTime = Timeout };

    [Theory]
    [InlineData("'hset', KEYS[1], text, text", "")]
    [InlineData("'rpush', KEYS[1], text", "")]
    [InlineData("'sadd', KEYS[1], text", "")]
    [InlineData("'zadd', KEYS[1], i, text", "")]
    [InlineData(
        "'xadd', KEYS[1], i, 'f', text",
        "redis.call('xgroup', 'create', KEYS[1], 'g', 0) redis.call('xreadgroup', 'group', 'g', 'c', 'streams', KEYS[1], '>')"
    )]
    public void The_pieces_of_a_collection_are_small_and_add_up_to_its_JSON(string add, string then)
    {
        var value = Run($"for i = 1, 5000 do local text = string.rep('x', 40) .. i redis.call({add}) end {then}")
            .Find("k")
            .Value;

        var pieces = value.ToJsonPieces().Select(piece => piece.ToString()).ToArray();

        Assert.Equal(value.ToJson().ToString(), string.Concat(pieces));
        Assert.InRange(pieces.Max(piece => piece.Length), DataType.PieceBytes / 2, 3 * DataType.PieceBytes);
    }

    [Fact]
    public async Task A_script_with_large_changes_waits_for_that_of_another_partition_and_a_small_one_does_not()
    {
        var other = new PendingChanges(_limits);
        other.Grow(1 << 20);
        var large = new Thread(() => Run("redis.call('set', KEYS[1], string.rep('x', 500000))"));

        Assert.True(Run("redis.call('set', KEYS[1], 'x')").Find("k").Exists);
        large.Start();
        Assert.False(large.Join(200));
        Assert.Equal(1 << 20, _limits.Memory.UsedBy(MemoryUse.Snapshots));
        other.Release();

        Assert.True(await Task.Run(() => large.Join(Timeout)));
        Assert.Equal(0, _limits.Memory.UsedBy(MemoryUse.Snapshots));
    }

    [Fact]
    public void Setting_a_bit_of_a_large_bitmap_copies_only_its_chunk()
    {
        const string fill = "redis.call('setbit', KEYS[1], 8 * 2^20 - 1, 1)";
        var before = GC.GetAllocatedBytesForCurrentThread();

        var keys = Run($"{fill} for i = 0, 699 do redis.call('bitfield', KEYS[1], 'set', 'u1', i * 11983, 1) end");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32 << 20);
        Assert.Equal(701, keys.Find("k").Value.Text.Span.ToArray().Sum(bits => int.PopCount(bits)));
    }

    private Keyspace Run(string script)
    {
        var keys = new Keyspace();
        keys.Open(new StoredMap { Time = 1 }, 1);
        var payload = new PackedReader(new CommandUnit(UnitKind.Command).Encode("EVAL", script, "1", "k").Memory);
        new RedisExecutor(_limits) { IsDetached = true }.Execute(
            ref payload,
            isReadOnly: false,
            keys,
            new PackedBuffer()
        );
        return keys;
    }
}
