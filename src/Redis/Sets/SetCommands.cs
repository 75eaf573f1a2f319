using Failover.Core.Store.Records;
using Failover.Core.Store.Sets;
using Failover.Redis.Commands;

namespace Failover.Redis.Sets;

internal static class SetCommands
{
    public static readonly CommandSpec[] All =
    [
        new("SADD", -3, Traits.WritesKey, (c, a) => Reply.Integer(Add(c, Set(c, a[0]), a[1..]))),
        new("SREM", -3, Traits.Removes, (c, a) => Reply.Integer(Remove(Set(c, a[0]), a[1..]))),
        new("SMOVE", 4, Traits.WritesKey | Traits.Drains, Move),
        new("SPOP", -2, Traits.Takes, Pop),
        new("SCARD", 2, Traits.Key, (c, a) => Reply.Integer(Set(c, a[0]).Count)),
        new("SISMEMBER", 3, Traits.Key, (c, a) => Reply.Flag(Contains(Set(c, a[0]).Records, a[1]))),
        new("SMISMEMBER", -3, Traits.Key, ContainsMany),
        new("SMEMBERS", 2, Traits.Key, Members),
        new("SRANDMEMBER", -2, Traits.Key, Pick),
        new("SSCAN", -3, Traits.Key, (c, a) => c.Scan(a, DataType.UnorderedSet, [], r => [SetType.MemberOf(r)])),
        new("SUNION", -2, Traits.Key, (c, a) => Combine(c, a, Union, (all, more) => all.UnionWith(more))),
        new("SINTER", -2, Traits.Key, (c, a) => Combine(c, a, Intersection, (all, more) => all.IntersectWith(more))),
        new("SDIFF", -2, Traits.Key, (c, a) => Combine(c, a, Difference, (all, more) => all.ExceptWith(more))),
        new("SUNIONSTORE", -3, Traits.WritesKey, (c, a) => Store(c, a[0], Union(c, Sets(c, a[1..])), "sunionstore")),
        new("SINTERSTORE", -3, Traits.WritesKey, (c, a) =>
            Store(c, a[0], Intersection(c, Sets(c, a[1..])), "sinterstore")
        ),
        new("SDIFFSTORE", -3, Traits.WritesKey, (c, a) => Store(c, a[0], Difference(c, Sets(c, a[1..])), "sdiffstore")),
        new("SINTERCARD", -3, Traits.Key, CountIntersection) { KeyAt = 2 },
    ];

    private static Stored Set(Context context, Bytes key) => new(context, key, DataType.UnorderedSet);

    private static RecordSequence[] Sets(Context context, ReadOnlySpan<Bytes> keys) =>
        Array.ConvertAll(keys.ToArray(), key => Set(context, key).Records);

    private static bool Contains(RecordSequence set, Bytes member) =>
        SetType.Contains(set, SetType.RecordOf(member), out _);

    private static int Add(Context context, Stored set, ReadOnlySpan<Bytes> members)
    {
        var edit = set.Edit();
        var added = SetType.Add(edit, Array.ConvertAll(members.ToArray(), context.Checked));
        set.Save(edit, "sadd");
        return added;
    }

    private static int Remove(Stored set, ReadOnlySpan<Bytes> members)
    {
        var edit = set.Edit();
        foreach (var member in members)
        {
            if (SetType.Contains(set.Records, SetType.RecordOf(member), out var index))
                edit.Remove(index);
        }

        return set.Count - set.Save(edit, "srem").Count;
    }

    private static Reply Move(Context context, ReadOnlySpan<Bytes> args)
    {
        context.Key(args[1]);
        if (Set(context, args[0]) is not { Count: > 0 } source)
            return Reply.Flag(false);
        var target = Set(context, args[1]);
        if (args[0] == args[1])
            return Reply.Flag(Contains(source.Records, args[2]));
        if (Remove(source, args[2..]) == 0)
            return Reply.Flag(false);
        Add(context, target, args[2..]);
        return Reply.Flag(true);
    }

    private static Reply Pop(Context context, ReadOnlySpan<Bytes> args)
    {
        var count =
            args.Length > 2 ? throw Errors.Syntax
            : args is [_, var text] ? text.ToCount()
            : 1;
        var set = Set(context, args[0]);
        var (indexes, edit) = (context.Sample(set.Count, count), set.Edit());
        foreach (var index in indexes)
            edit.Remove(index);
        set.Save(edit, "spop");
        var members = MembersAt(set, indexes);
        return args.Length == 2 ? Reply.Set(members) : members.FirstOrDefault(Reply.Null);
    }

    private static Reply Pick(Context context, ReadOnlySpan<Bytes> args)
    {
        var count =
            args.Length > 2 ? throw Errors.Syntax
            : args is [_, var text] ? text.ToSigned()
            : 1;
        var set = Set(context, args[0]);
        var members = MembersAt(set, context.Sample(set.Count, count));
        return args.Length == 2 ? Reply.Array(members) : members.FirstOrDefault(Reply.Null);
    }

    private static Reply[] MembersAt(Stored set, int[] indexes) =>
        Array.ConvertAll(indexes, index => Reply.Bulk(SetType.MemberOf(set.Records[index])));

    private static Reply ContainsMany(Context context, ReadOnlySpan<Bytes> args)
    {
        var set = Set(context, args[0]).Records;
        return Reply.Array(Array.ConvertAll(args[1..].ToArray(), member => Reply.Flag(Contains(set, member))));
    }

    private static Reply Members(Context context, ReadOnlySpan<Bytes> args)
    {
        var set = Set(context, args[0]).Records;
        if (set.Integers is { } integers)
            return InNumericOrder(context, integers.ToArray());
        return SetType.IsUnordered(set)
            ? context.Aggregate('~', set, (0, set.Count, false), (to, record) => to.Bulk(SetType.MemberOf(record)))
            : ToReply(context, SetType.Members(set));
    }

    /// <param name="combineIntegers">The same operation, for sets that are all packed.</param>
    private static Reply Combine(
        Context context,
        ReadOnlySpan<Bytes> keys,
        Func<Context, RecordSequence[], IEnumerable<Bytes>> combine,
        Action<HashSet<long>, long[]> combineIntegers
    )
    {
        var sets = Sets(context, keys);
        if (Array.Exists(sets, set => set.Integers is null))
            return ToReply(context, combine(context, sets));
        context.Spend(sets.Sum(set => (long)set.Count) / 16);
        var result = new HashSet<long>(sets[0].Integers!.Value.ToArray());
        foreach (var set in sets.AsSpan(1))
            combineIntegers(result, set.Integers!.Value.ToArray());
        return InNumericOrder(context, [.. result]);
    }

    private static Reply InNumericOrder(Context context, long[] members)
    {
        Array.Sort(members);
        var writer = context.BeginAggregate('~', members.Length, (long)members.Length * IntegerSet.MaxDigits);
        Span<byte> text = stackalloc byte[IntegerSet.MaxDigits];
        foreach (var member in members)
            writer.Bulk(IntegerSet.Format(member, text));
        return context.EndAggregate(writer);
    }

    private static IEnumerable<Bytes> Union(Context context, RecordSequence[] sets)
    {
        context.Spend(sets.Sum(set => (long)set.Count));
        return sets.SelectMany(InReplyOrder).Distinct().Select(SetType.MemberOf);
    }

    private static IEnumerable<Bytes> Intersection(Context context, RecordSequence[] sets)
    {
        sets = [.. sets.OrderBy(set => set.Count)];
        var (smallest, others) = (sets[0], sets[1..]);
        context.Spend((long)smallest.Count * sets.Length);
        return Filter(smallest, others, isInOthers: true);
    }

    private static IEnumerable<Bytes> Difference(Context context, RecordSequence[] sets)
    {
        context.Spend((long)sets[0].Count * sets.Length);
        return Filter(sets[0], sets[1..], isInOthers: false);
    }

    /// <summary>The members that are in all of the other sets, or in none.</summary>
    private static IEnumerable<Bytes> Filter(RecordSequence set, RecordSequence[] others, bool isInOthers)
    {
        foreach (var record in InReplyOrder(set))
        {
            var passed = 0;
            while (passed < others.Length && SetType.Contains(others[passed], record, out _) == isInOthers)
                passed++;
            if (passed == others.Length)
                yield return SetType.MemberOf(record);
        }
    }

    /// <summary>The records of a set.</summary>
    private static IEnumerable<Bytes> InReplyOrder(RecordSequence set) =>
        SetType.IsUnordered(set) ? set.All : SetType.Members(set).Select(SetType.RecordOf);

    private static Reply ToReply(Context context, IEnumerable<Bytes> members) =>
        context.Aggregate('~', members.ToList());

    private static Reply Store(Context context, Bytes key, IEnumerable<Bytes> members, string name)
    {
        var content = new RecordEdit(default);
        var count = SetType.Add(content, members);
        Stored.Replace(context, key, DataType.UnorderedSet, content, name);
        return Reply.Integer(count);
    }

    private static Reply CountIntersection(Context context, ReadOnlySpan<Bytes> args)
    {
        var (keys, limit) = (args[0].AtLeast(1, "ERR numkeys should be greater than 0"), 0L);
        if (keys > args.Length - 1)
            throw new ErrorReplyException("ERR Number of keys can't be greater than number of args");
        for (var options = args[((int)keys + 1)..]; !options.IsEmpty; options = options[2..])
            limit =
                options is [var name, var value, ..] && name.Is("LIMIT"u8)
                    ? value.AtLeast(0, "ERR LIMIT can't be negative")
                    : throw Errors.Syntax;
        var members = Intersection(context, Sets(context, args.Slice(1, (int)keys)));
        return Reply.Integer(members.Take(limit == 0 ? int.MaxValue : int.CreateSaturating(limit)).Count());
    }
}
