using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Tests.Store;

public sealed class FieldTrieTests
{
    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 700)]
    public void It_holds_what_an_ordered_dictionary_holds_and_frees_everything(int seed, int maxLength)
    {
        var (random, trie, expected) = (new Random(seed), new FieldTrie(), new OrderedDictionary<Bytes, Bytes>());
        for (var step = 0; step < 10_000; step++)
        {
            Bytes name = $"{random.Next(2_000)}";
            Assert.Equal(expected.GetValueOrDefault(name).Length, trie.Find(name)?.Content.Length ?? 0);
            if (random.Next(10_000) > step)
            {
                trie.Set(new Field(name, expected[name] = new string('v', 1 + random.Next(maxLength))));
            }
            else
            {
                trie.Remove(name);
                expected.Remove(name);
            }
        }

        Assert.Equal(expected, trie.InOrder().Select(field => KeyValuePair.Create(field.Name, field.Content)));
        var before = trie.Fork();
        foreach (var name in expected.Keys)
            trie.Remove(name);
        Assert.Equal((0, 0), (trie.Count, trie.Size));
        Assert.Equal(expected.Count, before.InOrder().Count());
    }

    [Fact]
    public void A_hash_that_is_sorted_in_several_passes_keeps_its_order()
    {
        var (trie, names) = (new FieldTrie(), Enumerable.Range(0, 70_000).Select(n => new Bytes($"{n}")).ToArray());
        foreach (var name in names)
            trie.Set(new Field(name, "v"));

        Assert.True(names.SequenceEqual(trie.InOrder().Select(field => field.Name)));
    }
}
