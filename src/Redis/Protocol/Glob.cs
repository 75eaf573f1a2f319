namespace Failover.Redis.Protocol;

/// <summary>Redis' patterns on bytes: <c>*</c>, <c>?</c>, <c>[a-c]</c>, <c>[^a]</c>, and <c>\</c> as the escape.</summary>
/// <remarks>Only the last star is backtracked, so a match takes at most the product of the two lengths.</remarks>
internal readonly record struct Glob(Bytes Pattern)
{
    public static Glob Any { get; } = new("*");

    public static Glob Parse(byte[] pattern) => new(new Bytes(pattern));

    /// <summary>The text before the first wildcard or escape, if it holds a <c>{tag}</c>. Every match is then in its partition.</summary>
    public Bytes? TaggedPrefix
    {
        get
        {
            var prefix = Pattern.Memory[..(Pattern.Span.IndexOfAny(@"*?[\"u8) is >= 0 and var end ? end : ^0)];
            var open = prefix.Span.IndexOf((byte)'{');
            return open >= 0 && prefix.Span[open..].IndexOf((byte)'}') > 1 ? new Bytes(prefix) : default(Bytes?);
        }
    }

    public bool Matches(ReadOnlySpan<byte> name)
    {
        var pattern = Pattern.Span;
        var (p, n, star, resume) = (0, 0, -1, 0);
        while (n < name.Length && star != pattern.Length)
        {
            if (p < pattern.Length && pattern[p] == '*')
                (star, resume) = (++p, n);
            else if (p < pattern.Length && MatchesOne(pattern, ref p, name[n]))
                n++;
            else if (star >= 0)
                (p, n) = (star, ++resume);
            else
                return false;
        }

        return !pattern[p..].ContainsAnyExcept((byte)'*');
    }

    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int p, byte actual)
    {
        if (pattern[p..] is not [(byte)'[', not (byte)']', .. var rest] || !rest.Contains((byte)']'))
            return pattern[p] == '?' | Literal(pattern, ref p) == actual;
        var isNegated = pattern[++p] == '^';
        var isListed = false;
        for (p += isNegated ? 1 : 0; p < pattern.Length && pattern[p] != ']'; )
        {
            var first = Literal(pattern, ref p);
            var last = first;
            if (pattern[p..] is [(byte)'-', not (byte)']', ..])
            {
                p++;
                last = Literal(pattern, ref p);
            }

            isListed |= actual >= Math.Min(first, last) && actual <= Math.Max(first, last);
        }

        p = Math.Min(p + 1, pattern.Length);
        return isListed != isNegated;
    }

    private static byte Literal(ReadOnlySpan<byte> pattern, ref int p)
    {
        p += pattern[p] == '\\' && p + 1 < pattern.Length ? 2 : 1;
        return pattern[p - 1];
    }
}
