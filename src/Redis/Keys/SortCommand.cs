using Failover.Core.Store.Hashes;
using Failover.Core.Store.Records;
using Failover.Core.Store.Sets;
using Failover.Core.Store.SortedSets;
using Failover.Core.Store.Strings;
using Failover.Redis.Commands;

namespace Failover.Redis.Keys;

/// <summary><c>SORT</c> and <c>SORT_RO</c>, for lists, sets and sorted sets.</summary>
internal static class SortCommand
{
    public static Reply Run(Context context, ReadOnlySpan<Bytes> args, bool mayStore)
    {
        var (isDescending, isAlpha, offset, limit) = (false, false, 0L, -1L);
        var (by, target, gets) = (default(Bytes?), default(Bytes?), new List<Bytes>());
        for (var i = 1; i < args.Length; i++)
        {
            if (args[i].Is("ALPHA"u8))
                isAlpha = true;
            else if (args[i].Is("LIMIT"u8) && i + 2 < args.Length)
                (offset, limit) = (args[++i].ToNumber(), args[++i].ToNumber());
            else if (args[i].Is("STORE"u8) && mayStore && i + 1 < args.Length)
                target = args[++i];
            else if (args[i].Is("BY"u8) && i + 1 < args.Length)
                by = args[++i];
            else if (args[i].Is("GET"u8) && i + 1 < args.Length)
                gets.Add(args[++i]);
            else
                isDescending = args[i].Choose("DESC"u8, "ASC"u8);
        }

        var elements = Elements(context, args[0]);
        context.Spend(elements.Count * (long)gets.Count);
        if (isAlpha && by is null)
            elements.Sort();
        else if (by is not { } constant || constant.Span.Contains((byte)'*'))
            elements = Sorted(
                elements,
                element => by is { } pattern ? Lookup(context, pattern, element) : element,
                isAlpha
            );
        if (isDescending)
            elements.Reverse();
        var page = elements
            .Skip(int.CreateSaturating(offset))
            .Take(limit < 0 ? int.MaxValue : int.CreateSaturating(limit));
        if (gets is [] && target is null)
            return context.Aggregate('*', page.ToList());
        var values = page.SelectMany(e => gets.DefaultIfEmpty("#").Select(get => Lookup(context, get, e))).ToList();
        if (target is not { } key)
            return Reply.Array([.. values.Select(value => context.Counted(Reply.BulkOrNull(value)))]);

        var content = new RecordEdit(default);
        foreach (var value in values)
            content.Insert(0, value.GetValueOrDefault());
        Stored.Replace(context, key, DataType.List, content, "sortstore");
        return Reply.Integer(values.Count);
    }

    private static List<Bytes> Elements(Context context, Bytes key)
    {
        var found = context.Find(key).Value.Type;
        var type = found == DataType.UnorderedSet || found == DataType.SortedSet ? found : DataType.List;
        var records = new Stored(context, key, type).Records;
        context.Spend(records.Count);
        return type == DataType.List ? [.. records.All]
            : type == DataType.UnorderedSet ? [.. SetType.Members(records)]
            : [.. new ScoredSet(records).Range(0, records.Count / 2).Select(scored => scored.Member)];
    }

    private static List<Bytes> Sorted(List<Bytes> elements, Func<Bytes, Bytes?> weightOf, bool isAlpha)
    {
        if (isAlpha)
            return [.. elements.OrderBy(weightOf)];
        var weighted = elements.ConvertAll(element => new Scored(
            element,
            weightOf(element) is { Length: > 0 } weight
                ? Doubles.TryParse(weight.Span.TrimStart((byte)' '))
                    ?? throw new ErrorReplyException("ERR One or more scores can't be converted into double")
                : 0
        ));
        return [.. weighted.Order().Select(scored => scored.Member)];
    }

    /// <summary>The element replaces the pattern's first star, which gives a string's key, or <c>key->field</c> of a hash.</summary>
    private static Bytes? Lookup(Context context, Bytes pattern, Bytes element)
    {
        var text = pattern.Span;
        if (text.IndexOf((byte)'*') is not (>= 0 and var star))
            return text is [(byte)'#'] ? element : default(Bytes?);
        var arrow = text[star..^1].IndexOf("->"u8) is >= 0 and var at ? star + at : text.Length;
        byte[] key = [.. text[..star], .. element.Span, .. text[(star + 1)..arrow]];
        var value = key.Length > 0 ? context.FindQualified(Databases.KeyIn(context.Database, key)).Value : default;
        return arrow == text.Length ? (StringType.Read(value) is { Exists: true } whole ? whole.Text : default(Bytes?))
            : HashType.Read(value) is { } hash ? HashType.Find(hash, new Bytes(pattern.Memory[(arrow + 2)..]))?.Value
            : null;
    }
}
