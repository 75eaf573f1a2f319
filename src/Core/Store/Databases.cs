using System.Globalization;
using System.Text;

namespace Failover.Core.Store;

/// <summary>Maps the keys of Redis databases to stored key names.</summary>
internal static class Databases
{
    /// <summary>The same as Redis' default.</summary>
    public const int Count = 16;

    /// <summary>The maximum number of keys per page. Keys with equal hashes share a page, and may exceed it.</summary>
    public const int MaxPage = 4096;

    private const char EndOfDatabase = '\u001f';

    private static readonly byte[][] Prefixes =
    [
        .. Enumerable.Range(0, Count).Select(database => Encoding.ASCII.GetBytes(PrefixOf(database))),
    ];

    private static ReadOnlySpan<byte> Escape => "db0\u001f"u8;

    /// <summary>Keys of database 0 have no prefix. Other keys are prefixed with their database number.</summary>
    public static string PrefixOf(int database) =>
        database == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"db{database}{EndOfDatabase}");

    /// <summary>The stored name of a key in a Redis database.</summary>
    public static Bytes KeyIn(int database, byte[] key) => Qualify(database, new Bytes(key));

    /// <summary>A database 0 key that looks like another database's key gets the prefix <c>db0</c>, so stored names are unique.</summary>
    internal static Bytes Qualify(int database, Bytes key) =>
        database > 0 ? new Bytes((byte[])[.. Prefixes[database], .. key.Span])
        : NeedsEscape(key.Span) ? new Bytes((byte[])[.. Escape, .. key.Span])
        : key;

    /// <summary>The inverse of <see cref="Qualify"/>: the name that a Redis client uses in the key's database.</summary>
    internal static Bytes PlainName(Bytes name) =>
        DatabaseOf(name.Span) is > 0 and var database ? new Bytes(name.Memory[Prefixes[database].Length..])
        : NeedsEscape(name.Span) ? new Bytes(name.Memory[Escape.Length..])
        : name;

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
