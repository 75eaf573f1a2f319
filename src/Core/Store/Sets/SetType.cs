using System.Buffers.Binary;
using System.Text.Json;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Records;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Sets;

/// <summary>Each record is a member prefixed with its hash. Records are sorted, so a hash is a stable cursor for <c>SSCAN</c>.</summary>
internal sealed class SetType(byte tag) : RecordType(tag, "set", KeyEvents.Set)
{
    /// <summary>Integers come first. The prefix decides most other comparisons.</summary>
    private readonly record struct SortKey(long Number, ulong Prefix, Bytes Member) : IComparable<SortKey>
    {
        public static SortKey Of(Bytes member) =>
            new(
                long.TryParse(member.Span, out var number) ? number : long.MaxValue,
                TreeNode.PrefixOf(member.Span),
                member
            );

        public int CompareTo(SortKey other) =>
            Number != other.Number ? Number.CompareTo(other.Number)
            : Prefix != other.Prefix ? Prefix.CompareTo(other.Prefix)
            : Member.CompareTo(other.Member);
    }

    public static Bytes MemberOf(Bytes record) => new(record.Memory[sizeof(uint)..]);

    public static ReadOnlySpan<byte> MemberOf(ReadOnlySpan<byte> record) => record[sizeof(uint)..];

    public static Bytes RecordOf(Bytes member)
    {
        var record = new byte[sizeof(uint) + member.Length];
        BinaryPrimitives.WriteUInt32BigEndian(record, Bytes.HashOf(member.Span));
        member.Span.CopyTo(record.AsSpan(sizeof(uint)));
        return new Bytes(record);
    }

    /// <param name="index">Where the record is, or belongs.</param>
    public static bool Contains(RecordSequence set, Bytes record, out int index) =>
        set.Find(record.Span, out index)?.Length == record.Length;

    /// <returns>The number of new members.</returns>
    public static int Add(RecordEdit edit, IEnumerable<Bytes> members)
    {
        var added = 0;
        foreach (
            var record in (members is IReadOnlyCollection<Bytes> { Count: 1 } ? members : members.Distinct()).Select(
                RecordOf
            )
        )
        {
            if (Contains(edit.Before, record, out var index))
                continue;
            edit.Add(record, index);
            added++;
        }

        return added;
    }

    /// <summary>Whether a reply may have the members in any order. A set whose first member is text is no set of integers.</summary>
    public static bool IsUnordered(RecordSequence set) =>
        set.Count is 0 or > IntegerSet.MaxMembers || !long.TryParse(MemberOf(set[0]).Span, out _);

    public static IEnumerable<Bytes> Members(RecordSequence set)
    {
        if (set.Count > IntegerSet.MaxMembers)
            return set.All.Select(MemberOf);
        Bytes[] members = [.. set.All.Select(MemberOf)];
        var order = Array.ConvertAll(members, SortKey.Of);
        order.AsSpan().Sort(members.AsSpan());
        return members;
    }

    protected override Value Apply(in Value before, Bytes splices, PageSpace? space)
    {
        if (before.Tree is null && IntegerSet.TryEdit(before, splices) is { } packed)
            return packed.Length == 0 ? default : new Value(this, packed);
        return IntegerSet.IsPacked(before)
            ? base.Apply(new(this, new(new IntegerSet(before.Bytes.Memory).ToLeaf())), splices, space)
            : base.Apply(before, splices, space);
    }

    protected override IEnumerable<Bytes> Exported(RecordSequence records) => Members(records);

    protected override void Write(Utf8JsonWriter json, RecordSequence whole, IEnumerable<Bytes> part) =>
        WriteArray(json, part);

    protected override IEnumerable<Bytes> Parse(JsonElement json) => json.EnumerateArray().Select(ReadBytes);

    protected override void Merge(RecordEdit edit, Bytes[] records) => Add(edit, records);
}
