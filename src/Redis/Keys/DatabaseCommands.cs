using System.Security.Cryptography;
using Failover.Redis.Commands;

namespace Failover.Redis.Keys;

/// <summary><c>DBSIZE</c>, <c>RANDOMKEY</c> and <c>SCAN</c> at their place in a transaction, for a formation with one partition.</summary>
internal static class DatabaseCommands
{
    public static Reply Size(Context context, ReadOnlySpan<Bytes> args)
    {
        var keys = context.Keys;
        return Reply.Integer(
            (keys.Committed.Database(context.Database)?.Count ?? 0)
                + Changed(context)
                    .Sum(key => (keys.Changed[key].Exists ? 1 : 0) - (keys.Committed.ItemOf(key).Exists ? 1 : 0))
        );
    }

    public static Reply RandomKey(Context context, ReadOnlySpan<Bytes> args)
    {
        // All keys may precede the random cursor.
        foreach (var start in (uint[])[(uint)RandomNumberGenerator.GetInt32(int.MaxValue) * 2, 0])
        {
            var cursor = start;
            do
            {
                if (Page(context, ref cursor, 16) is [_, ..] items)
                    return Reply.Bulk(Databases.PlainName(items[RandomNumberGenerator.GetInt32(items.Count)].Key));
            } while (cursor != 0);
        }

        return Reply.Null;
    }

    /// <param name="cursor">The same as outside a transaction.</param>
    public static Reply Scan(Context context, ulong cursor, ScanOptions options)
    {
        if (cursor > uint.MaxValue)
            return ScanOptions.End;
        var next = (uint)cursor;
        var keys = Page(context, ref next, options.Count)
            .Where(item => options.Type is null || item.Value.Type.Name == options.Type)
            .Select(item => Databases.PlainName(item.Key))
            .Where(key => options.Pattern.Matches(key.Span));
        return ScanOptions.Page(next, context.Aggregate('*', keys.ToList()));
    }

    /// <summary>A page of the committed keys, with the uncommitted changes in its range of hashes.</summary>
    private static List<Item> Page(Context context, ref uint cursor, int count)
    {
        var (keys, items, from) = (context.Keys, new List<Item>(), cursor);
        context.Spend(count);
        var next = cursor = keys.Committed.Database(context.Database)?.Scan(from, count, items) ?? 0;
        items.RemoveAll(item => keys.Changed.ContainsKey(item.Key) || !keys.IsLive(item));
        items.AddRange(
            Changed(context)
                .Where(key => Bytes.HashOf(key.Span) is var hash && hash >= from && (next == 0 || hash < next))
                .Select(keys.Find)
                .Where(item => item.Exists)
        );
        return items;
    }

    private static IEnumerable<Bytes> Changed(Context context)
    {
        context.Spend(context.Keys.Changed.Count);
        return context.Keys.Changed.Keys.Where(key => ReservedKeys.TableOf(key.Span) == context.Database);
    }
}
