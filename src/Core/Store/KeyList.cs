using System.Globalization;
using System.Text;

namespace Failover.Core.Store;

/// <summary>Names the map's keys page by page, in an order that is the same on every replica: that of their hashes.</summary>
/// <remarks>
/// A page costs what it holds, however large the map is. It is asked for as a key is read, by a name that says what is wanted, so
/// nodes that do not know the question answer what is true for them: there is no such key. A key that is there under such a name
/// is read as any other.
/// </remarks>
public static class KeyList
{
    /// <summary>As many databases as Redis has.</summary>
    public const int Databases = 16;

    /// <summary>A page has no more keys, but for those that share a place in the order.</summary>
    public const int LargestPage = 4096;

    /// <summary>What marks a page's <see cref="StoredValue.Version"/>: no key has it.</summary>
    public const long PageVersion = -1;

    private const string Question = "\u001fkeys ";
    private const char EndOfDatabase = '\u001f';

    private static readonly byte[][] Prefixes =
    [
        .. Enumerable.Range(0, Databases).Select(database => Encoding.ASCII.GetBytes(PrefixOf(database))),
    ];

    private static ReadOnlySpan<byte> Escape => "db0\u001f"u8;

    /// <summary>Keys of Redis' first database are called what they are; those of the others have its number in front.</summary>
    public static string PrefixOf(int database) =>
        database == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"db{database}{EndOfDatabase}");

    /// <summary>A key of one of Redis' databases, as the map has it.</summary>
    public static Bytes KeyIn(int database, byte[] key) => Qualify(database, new Bytes(key));

    /// <summary>A key of database 0 that begins like one of another database gets the prefix <c>db0</c>, so no two keys share a name.</summary>
    internal static Bytes Qualify(int database, Bytes key) =>
        database > 0 ? new Bytes((byte[])[.. Prefixes[database], .. key.Span])
        : NeedsEscape(key.Span) ? new Bytes((byte[])[.. Escape, .. key.Span])
        : key;

    /// <summary>The inverse of <see cref="Qualify"/>: the name that a Redis client uses in the key's database.</summary>
    internal static Bytes PlainName(Bytes name) =>
        DatabaseOf(name.Span) is > 0 and var database ? new Bytes(name.Memory[Prefixes[database].Length..])
        : NeedsEscape(name.Span) ? new Bytes(name.Memory[Escape.Length..])
        : name;

    /// <summary>The name under which a page is read.</summary>
    /// <param name="database">Whose keys.</param>
    /// <param name="from">0, or where the page before ended.</param>
    /// <param name="count">How many keys, roughly; 0: it only says how many there are in all, and with a time to live.</param>
    /// <param name="tag">Any text that lies in the partition that is asked.</param>
    public static string Ask(int database, uint from, int count, string tag) =>
        string.Create(CultureInfo.InvariantCulture, $"{Question}{database} {from} {count} {{{tag}}}");

    /// <returns>Null if it is no question.</returns>
    internal static StoredValue? Answer(Bytes question, StoredMap map)
    {
        if (question.Length == 0 || question.Span[0] != Question[0])
            return null;
        var words = question.ToString().Split(' ');
        if (
            words.Length < 5
            || words[0] + ' ' != Question
            || !int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var database)
            || database >= Databases
            || !uint.TryParse(words[2], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
            || !int.TryParse(words[3], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        )
            return null;
        var items = new List<Item>();
        var keys = map.Database(database);
        var next =
            count == 0 ? (uint)(keys?.Expiring ?? 0) : keys?.Scan(from, Math.Min(count, LargestPage), items) ?? 0;
        var json = new MemoryStream();
        json.Write(Encoding.ASCII.GetBytes($"[\"{keys?.Count ?? 0}\",\"{next}\""));
        foreach (var item in items)
        {
            json.WriteByte((byte)',');
            json.Write(JsonBytes.ToJson(item.Key.Span).Span);
        }

        json.WriteByte((byte)']');
        return new StoredValue(new Bytes(json.ToArray()), PageVersion);
    }

    /// <summary>Whose key it is.</summary>
    public static int DatabaseOf(ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith("db"u8))
            return 0;
        for (var database = Databases - 1; database > 0; database--)
        {
            if (key.StartsWith(Prefixes[database]))
                return database;
        }

        return 0;
    }

    private static bool NeedsEscape(ReadOnlySpan<byte> key)
    {
        while (key.StartsWith(Escape))
            key = key[Escape.Length..];
        return DatabaseOf(key) > 0;
    }
}
