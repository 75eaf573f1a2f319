using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Failover.Core.Store;

namespace Failover.Node.Redis;

/// <summary>Commands on all keys of a database.</summary>
internal sealed class KeyspaceCommands(MapReader map, Transactions transactions)
{
    private const int DeletedAtOnce = 500;

    private static readonly byte[] Any = "*"u8.ToArray();

    /// <summary>As parts of a transaction or a script. They see what it has changed so far, and what they delete belongs to its one write.</summary>
    /// <returns>Null if it is no such command.</returns>
    public static Func<Draft, Reply>? Find(string name, byte[][] args) =>
        (name, args) switch
        {
            ("KEYS", [var pattern]) => keys => Reply.Array([.. keys.Matching(pattern).Select(Reply.Bulk)]),
            ("FLUSHDB" or "FLUSHALL", _) => keys => Flush(keys, Flushed(name, args, keys.Database)),
            _ => null,
        };

    /// <summary><c>SCAN</c> in a script has one page: for each further one the script would have to run again from its start.</summary>
    public static Reply ScanAll(Draft keys, byte[] cursor, byte[][] options)
    {
        var wanted = ScanOptions.Parse(ScanOptions.ToCursor(cursor), options, hasType: true);
        var found = keys.Matching(wanted.Match ?? Any)
            .Where(key => wanted.Type is null || KeyCommands.TypeOf(keys.Find(key).Json) == wanted.Type);
        return Reply.Array(Reply.Bulk("0"), Reply.Array([.. found.Select(Reply.Bulk)]));
    }

    /// <returns>Null if it is no such command.</returns>
    public async Task<Reply?> Run(string name, byte[][] args, RedisClient client) =>
        (name, args) switch
        {
            ("DBSIZE", []) => Reply.Integer((await map.Count(client.Database, client)).Keys),
            ("KEYS", [var pattern]) => Reply.Array([
                .. (await map.List(new(client.Database, new Bytes(pattern)), client)).Select(Reply.Bulk),
            ]),
            ("SCAN", [var cursor, .. var options]) => await Scan(
                ScanOptions.Parse(ScanOptions.ToCursor(cursor), options, hasType: true),
                client
            ),
            ("RANDOMKEY", []) => await RandomKey(client),
            ("FLUSHDB" or "FLUSHALL", _) => await Flush(Flushed(name, args, client.Database), client),
            _ => null,
        };

    private async Task<Reply> Scan(ScanOptions wanted, RedisClient client)
    {
        var (partition, from) = ((int)(wanted.Cursor >> 32), (uint)wanted.Cursor);
        var partitions = await map.Partitions(client);
        if (partition >= partitions)
            return Reply.Array(Reply.Bulk("0"), Reply.Array());
        var page = await map.Page(client.Database, partition, from, wanted.Count, client);
        var next =
            page.Next != 0 ? ((ulong)partition << 32) + page.Next
            : partition + 1 < partitions ? (ulong)(partition + 1) << 32
            : 0;
        var keys = new List<Reply>();
        foreach (var key in page.Keys.Where(wanted.Takes))
        {
            if (wanted.Type is null || await IsOf(wanted.Type, key, client))
                keys.Add(Reply.Bulk(key));
        }

        return Reply.Array(Reply.Bulk(next.ToString(CultureInfo.InvariantCulture)), Reply.Array(keys));
    }

    private async Task<bool> IsOf(string type, byte[] key, RedisClient client) =>
        KeyCommands.TypeOf((await map.Read(NameOf(key, client.Database), client))?.Json) == type;

    private static string NameOf(byte[] key, int database) => KeyList.KeyIn(database, key).ToString();

    private async Task<Reply> RandomKey(RedisClient client)
    {
        var partitions = await map.Partitions(client);
        var first = RandomNumberGenerator.GetInt32(partitions);
        for (var i = 0; i <= partitions; i++)
        {
            // The one that was asked first is asked again at last: its keys may all stand in front.
            var from = i == 0 ? (uint)RandomNumberGenerator.GetInt32(int.MaxValue) * 2 : 0;
            var page = await map.Page(client.Database, (first + i) % partitions, from, 1, client);
            if (page.Keys.Length > 0)
                return Reply.Bulk(page.Keys[RandomNumberGenerator.GetInt32(page.Keys.Length)]);
        }

        return Reply.Null;
    }

    /// <returns>The databases that are to be emptied.</returns>
    private static IEnumerable<int> Flushed(string name, byte[][] args, int selected) =>
        Array.ConvertAll(args, RedisValue.ToWord) is not ([] or ["ASYNC" or "SYNC"]) ? throw Lifetime.SyntaxError
        : name == "FLUSHALL" ? Enumerable.Range(0, KeyList.Databases)
        : [selected];

    private async Task<Reply> Flush(IEnumerable<int> databases, RedisClient client)
    {
        foreach (var database in databases)
        {
            await foreach (var keys in map.Pages(database, DeletedAtOnce, client))
            {
                foreach (var some in keys.Chunk(2 * DeletedAtOnce))
                    await transactions.Delete(some.Select(key => NameOf(key, database)), client);
            }
        }

        return Reply.Ok;
    }

    private static Reply Flush(Draft keys, IEnumerable<int> databases)
    {
        var selected = keys.Database;
        foreach (var database in databases)
        {
            keys.Database = database;
            foreach (var key in keys.Matching(Any))
                keys.Change(key, default);
        }

        keys.Database = selected;
        return Reply.Ok;
    }
}

/// <summary>A client's wishes for a collection that it goes through part by part.</summary>
internal sealed record ScanOptions(ulong Cursor, int Count, Glob? Pattern, string? Type)
{
    /// <summary><see cref="Pattern"/> as the client wrote it.</summary>
    public byte[]? Match { get; private init; }

    public bool Takes(string name) => Pattern?.Matches(name) != false;

    public bool Takes(byte[] name) => Pattern?.Matches(name) != false;

    /// <exception cref="ErrorReplyException">It is none.</exception>
    public static ulong ToCursor(byte[] text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var cursor)
            ? cursor
            : throw new ErrorReplyException("ERR invalid cursor");

    /// <exception cref="ErrorReplyException">They are none.</exception>
    public static ScanOptions Parse(ulong from, byte[][] options, bool hasType)
    {
        var wanted = new ScanOptions(from, 10, null, null);
        foreach (var option in options.Chunk(2))
        {
            wanted = (RedisValue.ToWord(option[0]), option) switch
            {
                ("COUNT", [_, var count]) => RedisValue.ToNumber(count) is > 0 and var number
                    ? wanted with
                    {
                        Count = (int)Math.Min(number, KeyList.LargestPage),
                    }
                    : throw Lifetime.SyntaxError,
                ("MATCH", [_, var pattern]) => wanted with { Pattern = Glob.Parse(pattern), Match = pattern },
                ("TYPE", [_, var type]) when hasType => wanted with
                {
                    Type = Encoding.UTF8.GetString(type).ToLowerInvariant(),
                },
                _ => throw Lifetime.SyntaxError,
            };
        }

        return wanted;
    }
}
