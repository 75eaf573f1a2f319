using Failover.Core.Store;

namespace Failover.Core.Tests.Store;

/// <summary>A new deadline changes a record in place, unless a copy of the table may share it.</summary>
public sealed class DeadlineChangeTests
{
    private const long Second = TimeSpan.TicksPerSecond;

    private static readonly Value Small = new(DataType.String, "value");
    private static readonly Value Large = new(DataType.String, new string('v', ItemHeap.MaxInlineBytes + 1));

    [Fact]
    public void A_deadline_after_a_write_leaves_no_garbage()
    {
        var map = new StoredMap();
        map.Set(new Item("k", Small, 1, 0));

        var changed = new Effect(EffectKind.Deadline, "k", Second).ApplyTo(map, version: 2);

        Assert.Equal(new Item("k", Small, 2, Second), changed);
        Assert.Equal(changed, map.ItemOf("k"));
        Assert.Equal(0, map.Garbage);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(40)]
    [InlineData(1000)]
    public void Each_copy_keeps_its_own_deadlines_and_expires_by_them(int keys)
    {
        var random = new Random(keys);
        var (table, model) = (new KeyTable(), new Dictionary<Bytes, Item>());
        List<(KeyTable Table, Dictionary<Bytes, Item> Model)> copies = [];
        for (var version = 1; version <= 5000; version++)
        {
            Bytes key = $"key-{random.Next(keys)}";
            if (random.Next(2) == 0)
                table.Set(
                    model[key] = new Item(key, version % 10 == 0 ? Large : Small, version, random.Next(4) * Second)
                );
            if (random.Next(50) == 0)
            {
                // Either of the two may be changed afterwards.
                (table, var kept) = random.Next(2) == 0 ? (table, table.Copy()) : (table.Copy(), table);
                copies.Add((kept, new(model)));
            }

            var deadline = random.Next(4) * Second;
            if (model.TryGetValue(key, out var expected))
                model[key] = expected = expected with { Version = ++version, Deadline = deadline };
            Assert.Equal(expected, table.SetDeadline(key.Span, deadline, version));
        }

        AssertHolds(table, model);
        Assert.All(copies, copy => AssertHolds(copy.Table, copy.Model));
    }

    private static void AssertHolds(KeyTable table, Dictionary<Bytes, Item> model)
    {
        Assert.Equal(model, table.Items.ToDictionary(item => item.Key));
        Assert.Equal(model.Values.Count(item => item.Deadline != 0), table.Expiring);
        var (expired, budget) = (new List<Bytes>(), int.MaxValue);
        table.FindExpired(2 * Second, expired, ref budget);
        Assert.Equal(model.Keys.Where(key => model[key].IsExpiredAt(2 * Second)).Order(), expired.Order());
    }
}
