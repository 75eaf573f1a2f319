using System.Buffers.Binary;
using System.Numerics;
using Failover.Core.Store;

namespace Failover.Core.Tests.Store;

public sealed class KeyTableTests
{
    private const int Steps = 30_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void It_holds_what_a_dictionary_holds_and_a_copy_stays_as_it_was(int seed)
    {
        var random = new Random(seed);
        var (tree, expected) = (new KeyTable(), new Dictionary<Bytes, long>());
        var copies = new List<(KeyTable Tree, Dictionary<Bytes, long> Expected)>();
        for (var step = 1; step <= Steps; step++)
        {
            // A third of the keys share one place in the order. First there are more and more of them, then fewer.
            var number = random.Next(4_000);
            var key = number % 3 == 0 ? Colliding((uint)number % 300) : $"key-{number}";
            long? before = expected.TryGetValue(key, out var version) ? version : null;
            if (random.Next(Steps) > step)
            {
                Assert.Equal(before, VersionOf(tree.Find(key.Span)));
                tree.Set(new Item(key, new Value(DataType.Json, "1"), step, 0));
                expected[key] = step;
            }
            else
            {
                Assert.Equal(before, VersionOf(tree.Find(key.Span)));
                Assert.Equal(expected.ContainsKey(key), tree.Remove(key.Span));
                expected.Remove(key);
            }

            Assert.Equal(expected.Count, tree.Count);
            if (random.Next(Steps / 20) != 0)
                continue;
            var copy = tree.Copy();
            copies.Add((copy, new(expected)));
            // Either of the two may be the one that goes on.
            if (random.Next(2) == 0)
                (tree, copies[^1]) = (copy, (tree, copies[^1].Expected));
        }

        foreach (var key in expected.Keys)
            Assert.True(tree.Remove(key.Span));
        copies.Add((tree, []));
        Assert.True(copies.Count > 5);
        foreach (var (held, wanted) in copies)
        {
            Assert.Equal(wanted, held.Items.ToDictionary(item => item.Key, item => VersionOf(item)!.Value));
            Assert.All(wanted, entry => Assert.Equal(entry.Value, VersionOf(held.Find(entry.Key.Span))));
        }
    }

    [Fact]
    public async Task A_copy_is_read_while_its_origin_goes_on()
    {
        var tree = new KeyTable();
        for (var i = 0; i < Steps; i++)
            tree.Set(new Item($"key-{i}", new Value(DataType.Json, "1"), i + 1, 0));
        var copy = tree.Copy();
        using var reads = new SemaphoreSlim(0);
        var sums = Task.Run(() =>
        {
            var seen = new HashSet<long>();
            for (var i = 0; i < 20; i++)
            {
                seen.Add(copy.Items.Sum(item => VersionOf(item)!.Value));
                reads.Release();
            }

            return seen;
        });

        await reads.WaitAsync();
        for (var i = 0; i < 2 * Steps; i++)
        {
            if (i % 3 == 0)
                tree.Remove(new Bytes($"key-{i}").Span);
            else
                tree.Set(new Item($"key-{i}", new Value(DataType.Json, "2"), Steps + i, 0));
        }

        Assert.Equal([(long)Steps * (Steps + 1) / 2], await sums);
    }

    private static long? VersionOf(Item item) => item.Exists ? item.Version : null;

    /// <summary>Eight bytes, of which the last four undo what the first four do to the hash.</summary>
    private static Bytes Colliding(uint number)
    {
        var key = new byte[8];
        BinaryPrimitives.WriteUInt32LittleEndian(key, number);
        BinaryPrimitives.WriteUInt32LittleEndian(key.AsSpan(4), BitOperations.Crc32C(8, number));
        Assert.Equal(0u, Bytes.HashOf(key));
        return new Bytes(key);
    }
}
