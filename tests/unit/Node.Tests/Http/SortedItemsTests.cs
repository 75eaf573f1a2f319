using Failover.Core.Store;
using Failover.Node.Http;

namespace Failover.Node.Tests.Http;

public sealed class SortedItemsTests
{
    /// <summary>Few different bytes, among them zero, give many keys that are prefixes of others.</summary>
    [Theory]
    [InlineData(0, 12)]
    [InlineData(100, 9)]
    [InlineData(0, 300)]
    public void The_keys_of_several_partitions_are_in_ordinal_order(int commonBytes, int maxBytes)
    {
        var random = new Random(maxBytes);
        byte[] alphabet = maxBytes > 100 ? [.. new byte[200], 1] : [0, 1, 0xFF];
        var keys = Enumerable
            .Range(0, 5_000)
            .Select(_ => new Bytes(
                (byte[])[.. new byte[commonBytes], .. random.GetItems(alphabet, random.Next(1, maxBytes))]
            ))
            .Distinct()
            .ToArray();
        var maps = keys.Chunk(1_000)
            .Select(some =>
                StoredMap.Empty.With(some.Select(key => KeyValuePair.Create(key, new StoredValue("1", 1))))
            );

        using var items = new SortedItems([.. maps]);

        Assert.Equal(keys.Order(), Enumerable.Range(0, items.Count).Select(i => items[i].Item.Key));
    }
}
