namespace Failover.Core.Store;

/// <summary>The result of <see cref="Command.ListKeys"/>.</summary>
/// <param name="Count">All keys of the database in this partition.</param>
/// <param name="Expiring">Those of them that have a deadline.</param>
/// <param name="Next">The cursor of the next page; 0 after the last one.</param>
/// <param name="Keys">Without the database's prefix.</param>
internal sealed record KeyPage(long Count, long Expiring, uint Next, Bytes[] Keys)
{
    public static KeyPage Read(Command.ListKeys list, Keyspace keys)
    {
        if (keys.Committed.Database(list.Database) is not { } table)
            return new KeyPage(0, 0, 0, []);
        var items = new List<Item>();
        var next = list.Count <= 0 ? 0 : table.Scan(list.Cursor, Math.Min(list.Count, Databases.MaxPage), items);
        var prefix = Databases.PrefixOf(list.Database).Length;
        return new KeyPage(
            table.Count,
            table.Expiring,
            next,
            [.. items.Where(item => keys.IsLive(item)).Select(item => new Bytes(item.Key.Memory[prefix..]))]
        );
    }

    public static KeyPage Decode(Bytes bytes)
    {
        var reader = new PackedReader(bytes.Memory);
        var page = new KeyPage(
            reader.ReadNumber(),
            reader.ReadNumber(),
            (uint)reader.ReadNumber(),
            new Bytes[reader.ReadCount()]
        );
        for (var i = 0; i < page.Keys.Length; i++)
            page.Keys[i] = reader.ReadText();
        return page;
    }

    public Bytes Encode()
    {
        var buffer = new PackedBuffer();
        foreach (var number in (ReadOnlySpan<long>)[Count, Expiring, Next, Keys.Length])
            buffer.Write(number);
        foreach (var key in Keys)
            buffer.Write(key);
        return new Bytes(buffer.Written);
    }
}
