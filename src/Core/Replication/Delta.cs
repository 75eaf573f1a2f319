using Failover.Core.Store;

namespace Failover.Core.Replication;

/// <summary>
/// Encodes an entry as literals and ranges of its request, which followers already have. Values appear in both in the same order, so a
/// search just after the previous match finds them.
/// </summary>
internal static class Delta
{
    private const int ProbeBytes = 32;
    private const int WindowBytes = 4096;

    public static ReadOnlyMemory<byte> Encode(ReadOnlySpan<byte> source, ReadOnlyMemory<byte> target)
    {
        var delta = new PackedBuffer();
        delta.Write((long)target.Length);
        var (literal, from) = (0, 0);
        for (var at = 0; at + ProbeBytes <= target.Length; )
        {
            var found = source[from..Math.Min(source.Length, from + WindowBytes)]
                .IndexOf(target.Span.Slice(at, ProbeBytes));
            if (found < 0)
            {
                at += ProbeBytes + ((at - literal) / 2);
                continue;
            }

            var length = source[(from + found)..].CommonPrefixLength(target.Span[at..]);
            delta.Write(new Bytes(target[literal..at]));
            delta.Write((long)(from + found));
            delta.Write((long)length);
            from += found + length;
            literal = at += length;
        }

        delta.Write(new Bytes(target[literal..]));
        return delta.Written;
    }

    public static ReadOnlyMemory<byte> Decode(ReadOnlySpan<byte> source, ReadOnlyMemory<byte> delta)
    {
        var reader = new PackedReader(delta);
        var target = new byte[reader.ReadNumber()];
        var writer = new PackedWriter(target);
        while (true)
        {
            writer.Add(reader.ReadText().Span);
            if (reader.IsAtEnd)
                return target;
            writer.Add(source.Slice((int)reader.ReadNumber(), (int)reader.ReadNumber()));
        }
    }
}
