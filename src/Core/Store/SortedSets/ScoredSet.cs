using System.Buffers.Binary;
using Failover.Core.Store.Records;

namespace Failover.Core.Store.SortedSets;

/// <param name="Score">Never NaN.</param>
internal readonly record struct Scored(Bytes Member, double Score) : IComparable<Scored>
{
    public int CompareTo(Scored other) =>
        Score != other.Score ? Score.CompareTo(other.Score) : Member.CompareTo(other.Member);
}

/// <summary>
/// A sorted set as sorted records, two for each member. The first half is in rank order: 0, the score, the member. The second half
/// finds a member's score: 1, the member's hash, the score, the member.
/// </summary>
internal readonly struct ScoredSet(RecordSequence records)
{
    public const byte ByMember = 1;
    private const byte ByScore = 0;
    private const int HashEnd = 1 + sizeof(uint);

    public RecordSequence Records => records;
    public int Count => records.Count / 2;

    public static Scored Read(Bytes record) =>
        new(new Bytes(record.Memory[(ScoreAt(record.Span) + sizeof(long))..]), ScoreIn(record.Span));

    public static ReadOnlySpan<byte> MemberIn(ReadOnlySpan<byte> record) => record[(ScoreAt(record) + sizeof(long))..];

    public static double ScoreIn(ReadOnlySpan<byte> record)
    {
        var bits = BinaryPrimitives.ReadInt64BigEndian(record[ScoreAt(record)..]);
        return BitConverter.Int64BitsToDouble(bits < 0 ? bits & long.MaxValue : ~bits);
    }

    public static Bytes ScoreRecord(Scored scored) => Encode(ByScore, scored);

    public IEnumerable<Scored> Range(int start, int end, bool reverse = false) =>
        records.Range(start, end, reverse).Select(Read);

    /// <summary>The number of members that come before this one, whether or not the set has it.</summary>
    public int RankOf(Scored scored) => records.LowerBound(ScoreRecord(scored).Span);

    /// <summary>The number of members with a lower score, optionally including those with an equal score.</summary>
    public int RankOf(double score, bool isAfterEqual) =>
        isAfterEqual ? records.UpperBound(ScoreRecord(new(default, score)).Span) : RankOf(new Scored(default, score));

    public double? ScoreOf(Bytes member) => Find(member, out _);

    /// <summary>Adds a member or changes its score. An edit may change each member once.</summary>
    public void Set(RecordEdit edit, Scored scored)
    {
        Remove(edit, scored.Member);
        edit.Add(ScoreRecord(scored));
        edit.Add(Encode(ByMember, scored));
    }

    /// <returns>Whether it was a member.</returns>
    public bool Remove(RecordEdit edit, Bytes member)
    {
        if (Find(member, out var index) is not { } score)
            return false;
        edit.Remove(RankOf(new Scored(member, score)));
        edit.Remove(index);
        return true;
    }

    public void RemoveRange(RecordEdit edit, int start, int end)
    {
        if (end - start == Count)
        {
            edit.Remove(0, records.Count);
            return;
        }

        edit.Remove(start, end - start);
        foreach (var scored in Range(start, end))
            edit.Remove(records.LowerBound(Encode(ByMember, scored).Span));
    }

    private static int ScoreAt(ReadOnlySpan<byte> record) => record[0] == ByScore ? 1 : HashEnd;

    /// <summary>Scores are stored so that their bytes sort like the numbers. Adding zero turns -0 into 0.</summary>
    private static Bytes Encode(byte half, Scored scored)
    {
        var at = half == ByScore ? 1 : HashEnd;
        var record = new byte[at + sizeof(long) + scored.Member.Length];
        record[0] = half;
        if (half == ByMember)
            BinaryPrimitives.WriteUInt32BigEndian(record.AsSpan(1), Bytes.HashOf(scored.Member.Span));
        var bits = BitConverter.DoubleToInt64Bits(scored.Score + 0.0);
        BinaryPrimitives.WriteInt64BigEndian(record.AsSpan(at), bits < 0 ? ~bits : bits | long.MinValue);
        scored.Member.Span.CopyTo(record.AsSpan(at + sizeof(long)));
        return new Bytes(record);
    }

    private double? Find(Bytes member, out int index)
    {
        Span<byte> prefix = [ByMember, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(prefix[1..], Bytes.HashOf(member.Span));
        for (var found = records.Find(prefix, out index); found is { } record && record.Span.StartsWith(prefix); )
        {
            if (Read(record) is var scored && scored.Member == member)
                return scored.Score;
            found = ++index < records.Count ? records[index] : default(Bytes?);
        }

        return null;
    }
}
