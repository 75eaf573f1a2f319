using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Tests.Store;

public sealed class FieldTreeTests
{
    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 700)]
    public void It_holds_what_an_ordered_dictionary_holds_and_frees_everything(int seed, int maxLength)
    {
        var (random, hash, expected) = (new Random(seed), FieldTree.Empty, new OrderedDictionary<Bytes, Bytes>());
        for (var step = 0; step < 10_000; step++)
        {
            Bytes name = $"{random.Next(2_000)}";
            Assert.Equal(expected.GetValueOrDefault(name).Length, hash.Find(name)?.Content.Length ?? 0);
            if (random.Next(10_000) > step)
            {
                hash = new(
                    hash.Set([new Field(name, expected[name] = new string('v', 1 + random.Next(maxLength)))], null)
                );
            }
            else
            {
                hash = new(hash.Remove([name], null));
                expected.Remove(name);
            }
        }

        Assert.Equal(expected, hash.InOrder().Select(field => KeyValuePair.Create(field.Name, field.Content)));
        Assert.False(hash.Remove([.. expected.Keys], null).Exists);
        Assert.Equal(expected.Count, hash.InOrder().Count());
    }

    /// <summary>Release 0.4.0 writes the fields of a snapshot in the order of their hashes.</summary>
    [Fact]
    public void Fields_that_are_loaded_in_any_order_keep_their_insertion_order()
    {
        Field[] fields = [.. Enumerable.Range(0, 70_000).Select(n => new Field($"{n}", "v"))];
        Bytes[] numbered =
        [
            .. new FieldTree(FieldTree.Empty.Set(fields, null)).Slices(1_000).SelectMany(slice => slice),
        ];
        new Random(1).Shuffle(numbered);

        var loaded = numbered.Chunk(500).Aggregate(FieldTree.Empty, (hash, slice) => new(hash.Load(slice, null)));

        Assert.True(fields.SequenceEqual(loaded.InOrder()));
        Assert.Throws<InvalidDataException>(() => loaded.Load([numbered[0]], null));
    }

    [Fact]
    public void Names_with_equal_hashes_stay_apart()
    {
        var byHash = new Dictionary<uint, Bytes>();
        var second = Enumerable
            .Range(0, int.MaxValue)
            .Select(n => new Bytes($"{n * 7_919L:x} {n}"))
            .First(name => !byHash.TryAdd(Bytes.HashOf(name.Span), name));
        var first = byHash[Bytes.HashOf(second.Span)];

        var hash = new FieldTree(
            new FieldTree(FieldTree.Empty.Set([new(first, "1")], null)).Set([new(second, "2")], null)
        );

        Assert.Equal(["1", "2"], new[] { first, second }.Select(name => $"{hash.Find(name)?.Content}"));
        Assert.Equal([new(second, "2")], new FieldTree(hash.Remove([first], null)).InOrder());
    }
}
