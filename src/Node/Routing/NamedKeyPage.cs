using System.Globalization;
using System.Text.Json;
using Failover.Core.Store;

namespace Failover.Node.Routing;

/// <summary>Some keys of one database in one partition, as <see cref="KeyList"/> names them.</summary>
/// <param name="Count">How many keys the partition has of this database.</param>
/// <param name="Next">Where the next page begins; 0: there is none. If no keys were asked for: how many have a time to live.</param>
internal sealed record NamedKeyPage(long Count, uint Next, byte[][] Keys)
{
    /// <summary>The key under which a page is read.</summary>
    public static string Question(int database, int partition, int partitions, uint from, int count)
    {
        var tag = 0;
        while (HashSlot.PartitionOf($"{tag}", partitions).Value != partition)
            tag++;
        return KeyList.Ask(database, from, count, $"{tag}");
    }

    /// <returns>Null: a primary of an older release has no pages.</returns>
    public static NamedKeyPage? Of(StoredValue? answer, int database)
    {
        if (answer is not { Version: KeyList.PageVersion } page)
            return null;
        using var json = JsonDocument.Parse(page.Json.Memory);
        var words = json.RootElement;
        return new NamedKeyPage(
            long.Parse(words[0].GetString()!, CultureInfo.InvariantCulture),
            uint.Parse(words[1].GetString()!, CultureInfo.InvariantCulture),
            [.. words.EnumerateArray().Skip(2).Select(key => Key(JsonBytes.FromJson(key.GetRawText()), database))]
        );
    }

    /// <summary>All of them.</summary>
    public static NamedKeyPage Of(StoredMap map, int database, int partition, int partitions)
    {
        byte[][] keys =
        [
            .. map
                .Keys.Where(key =>
                    KeyList.DatabaseOf(key.Span) == database && HashSlot.PartitionOf(key, partitions).Value == partition
                )
                .Select(key => Key(key.Span, database)),
        ];
        return new NamedKeyPage(keys.Length, 0, keys);
    }

    /// <summary>As its database names it.</summary>
    private static byte[] Key(ReadOnlySpan<byte> key, int database) =>
        key[KeyList.PrefixOf(database).Length..].ToArray();
}
