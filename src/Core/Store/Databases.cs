using System.Globalization;
using System.Text;

namespace Failover.Core.Store;

/// <summary>The names under which the keys of Redis' databases are stored.</summary>
internal static class Databases
{
    /// <summary>As many databases as Redis has.</summary>
    public const int Count = 16;

    /// <summary>A page has no more keys, but for those that share a place in the order.</summary>
    public const int MaxPage = 4096;

    private const char EndOfDatabase = '\u001f';

    private static readonly byte[][] Prefixes =
    [
        .. Enumerable.Range(0, Count).Select(database => Encoding.ASCII.GetBytes(PrefixOf(database))),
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

    /// <summary>Whose key it is.</summary>
    public static int DatabaseOf(ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith("db"u8))
            return 0;
        for (var database = Count - 1; database > 0; database--)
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
