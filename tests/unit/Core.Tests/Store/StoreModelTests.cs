using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Tests.Store;

/// <summary>Random operations on the store and on ordinary collections must agree, in every copy that is taken on the way.</summary>
[Trait("Tier", "Slow")]
public sealed class StoreModelTests
{
    [Theory]
    [InlineData(1, 40)]
    [InlineData(2, 1_000)]
    [InlineData(3, 15_000)]
    public void A_map_behaves_like_a_dictionary(int seed, int keys)
    {
        var random = new Random(seed);
        List<(StoredMap Map, Dictionary<Bytes, Item> Model)> copies = [(StoredMap.Empty.Copy(), [])];
        for (var round = 1; round <= 20; round++)
        {
            // Mostly the original goes on, as in a replica. Sometimes a copy does, as after a snapshot is installed.
            var (map, model) = copies[random.Next(4) == 0 ? random.Next(copies.Count) : 0];
            var now = round * TimeSpan.TicksPerSecond;
            for (var i = 0; i < 4_000; i++)
                Change(map, model, random, keys, now, removals: round > 16 ? 9 : 1);

            if (round % 3 == 0)
                copies.Add((round % 2 == 0 ? map.Copy() : Reloaded(map), new(model)));
            Expire(map, model, now);
        }

        foreach (var (map, model) in copies)
        {
            Expire(map, model, 21 * TimeSpan.TicksPerSecond);
            Assert.Equal((model.Count, model.Values.Count(item => item.Deadline != 0)), (map.Count, map.ExpiringKeys));
            Assert.Equal(model.Count, map.Items.Count(item => model[item.Key] == item && map.ItemOf(item.Key) == item));
            var items = model.Values.Sum(item => item.Size);
            Assert.Equal(items, Enumerable.Range(0, Databases.Count).Sum(n => map.Database(n)?.ItemBytes));
            // The indexes add what they take beyond the items' estimate, which depends on the map's history.
            Assert.InRange(map.At(1).Size, items, items + (items / 4) + 8_192);
        }
    }

    [Fact]
    public void A_scan_returns_each_lasting_key_once_while_the_table_grows()
    {
        var (table, seen, cursor) = (new KeyTable(), new List<Bytes>(), 0u);
        var lasting = Enumerable.Range(0, 300).Select(i => table.Set(Text($"lasting{i}", 1)).Key).ToHashSet();
        do
        {
            List<Item> page = [];
            cursor = table.Scan(cursor, 50, page);
            seen.AddRange(page.Select(item => item.Key));
            for (var i = 0; i < 200 && table.Count < 8_000; i++)
                table.Set(Text($"new{table.Count}", 1));
        } while (cursor != 0);

        Assert.Distinct(seen);
        Assert.Superset(lasting, seen.ToHashSet());
    }

    [Fact]
    public void Compaction_releases_segments_that_a_few_lasting_keys_would_pin()
    {
        var table = new KeyTable();
        for (var i = 0; i < 50_000; i++)
            table.Set(i % 50 == 0 ? Text($"lasting{i}", 10) : Text("hot", 1_000));

        var segments = table.Items.Select(item =>
            System.Runtime.InteropServices.MemoryMarshal.TryGetArray(item.Key.Memory, out var slice)
                ? slice.Array
                : null
        );

        Assert.Equal(1_001, table.Count);
        Assert.InRange(segments.Distinct().Sum(segment => segment?.Length ?? 0), 1, 1 << 20);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(60)]
    [InlineData(2_000)]
    public void A_hash_behaves_like_an_ordered_dictionary(int fields)
    {
        var (random, model, hash) = (new Random(fields), new OrderedDictionary<Bytes, Field>(), default(Value));
        List<(Value Hash, Field[] Fields)> versions = [];
        for (var i = 0; i < 6_000; i++)
        {
            var field = new Field($"f{random.Next(fields)}", $"{i}".PadRight(random.Next(40)));
            Assert.Equal(model.GetValueOrDefault(field.Name), HashType.Find(hash, field.Name) ?? default);
            var removes = random.Next(3) == 0;
            hash = removes
                ? DataType.Hash.Edit(hash, HashType.Remove, [field.Name])
                : DataType.Hash.Edit(hash, HashType.Set, [field.Name, field.Content]);
            if (removes)
                model.Remove(field.Name);
            else
                model[field.Name] = field;

            Assert.Equal((model.Count, model.Count > 0), (HashType.Count(hash), hash.Exists));
            if (i % 500 != 0 || !hash.Exists)
                continue;

            var map = StoredMap.Empty.Copy();
            map.Set(new Item("hash", hash, 1, 0));
            hash = Reloaded(map).ItemOf("hash").Value;
            versions.Add((hash, [.. model.Values]));
        }

        Assert.All(versions, version => Assert.Equal(version.Fields, HashType.Fields(version.Hash)));
    }

    private static Item Text(string key, int length) =>
        new(key, new Value(DataType.String, new string('x', length)), 1, 0);

    private static void Change(
        StoredMap map,
        Dictionary<Bytes, Item> model,
        Random random,
        int keys,
        long now,
        int removals
    )
    {
        var number = random.Next(keys);
        Bytes key = $"{Databases.PrefixOf(number % 20 == 0 ? 3 : 0)}k{number}";
        Assert.True(model.GetValueOrDefault(key) == map.ItemOf(key));
        if (random.Next(10) < removals)
        {
            Assert.Equal(model.Remove(key), map.Remove(key));
            return;
        }

        var content = new byte[random.Next(random.Next(20) == 0 ? 4_000 : 400)];
        random.NextBytes(content.AsSpan(0, Math.Min(8, content.Length)));
        var deadline = random.Next(8) switch
        {
            < 2 => now + random.NextInt64(3 * TimeSpan.TicksPerSecond),
            2 => long.MaxValue - random.Next(2),
            _ => 0,
        };
        map.Set(model[key] = new Item(key, new Value(DataType.String, new Bytes(content)), random.Next(), deadline));
    }

    private static void Expire(StoredMap map, Dictionary<Bytes, Item> model, long now)
    {
        for (var slices = 0; map.EarliestDeadline < now; slices++)
        {
            Assert.True(slices < 1_000, "the search makes no progress");
            foreach (var key in map.FindExpired(now, budget: 50))
                Assert.True(model.Remove(key) && map.ItemOf(key).IsExpiredAt(now) && map.Remove(key));
        }

        Assert.DoesNotContain(model.Values, item => item.IsExpiredAt(map.EarliestDeadline));
    }

    private static StoredMap Reloaded(StoredMap map)
    {
        var loaded = StoredMap.Empty.Copy();
        foreach (var chunk in MapCodec.Encode(map, chunkBytes: 5_000))
            MapCodec.Load(loaded, chunk);
        return loaded;
    }
}
