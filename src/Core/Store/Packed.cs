using System.Runtime.CompilerServices;

namespace Failover.Core.Store;

/// <summary>Writes unsigned LEB128 varints and length-prefixed byte strings.</summary>
internal ref struct PackedWriter(Span<byte> to)
{
    private readonly Span<byte> _to = to;

    public int Length { get; private set; }

    public static int SizeOf(long number) => (System.Numerics.BitOperations.Log2((ulong)number) / 7) + 1;

    public static int SizeOf(Bytes text) => SizeOf(text.Length) + text.Length;

    public void Write(byte value) => _to[Length++] = value;

    public void Write(bool value) => Write((byte)(value ? 1 : 0));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(long number)
    {
        var (rest, at) = ((ulong)number, Length);
        for (; rest > 0x7F; rest >>= 7)
            _to[at++] = (byte)(rest | 0x80);
        _to[at] = (byte)rest;
        Length = at + 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(Bytes text)
    {
        Write((long)text.Length);
        Add(text.Span);
    }

    /// <summary>Writes bytes without a length prefix.</summary>
    public void Add(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_to[Length..]);
        Length += bytes.Length;
    }
}

/// <summary>Reads the output of <see cref="PackedWriter"/>. Returned bytes are slices of the input.</summary>
/// <remarks>Malformed input throws <see cref="InvalidDataException"/>.</remarks>
internal ref struct PackedReader(ReadOnlyMemory<byte> from)
{
    private readonly ReadOnlySpan<byte> _span = from.Span;

    /// <summary>The current offset.</summary>
    public int At { get; private set; }

    public readonly bool IsAtEnd => At == _span.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte ReadByte()
    {
        if ((uint)At >= (uint)_span.Length)
            ThrowTruncated();
        return _span[At++];
    }

    public bool ReadFlag() => ReadByte() != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long ReadNumber() => ReadByte() is var first && first <= 0x7F ? first : ReadLongNumber(first);

    private long ReadLongNumber(byte first)
    {
        var number = first & 0x7FUL;
        var rest = _span[At..];
        for (var i = 0; i < 9; i++)
        {
            if (i >= rest.Length)
                ThrowTruncated();
            number |= (ulong)(rest[i] & 0x7F) << (7 * (i + 1));
            if (rest[i] > 0x7F)
                continue;
            At += i + 1;
            return (long)number;
        }

        throw new InvalidDataException("number exceeds 64 bits");
    }

    /// <summary>Reads an element count. Each element takes at least one byte, so the count must not exceed the remaining input.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int ReadCount()
    {
        var count = ReadNumber();
        if ((ulong)count > (ulong)(_span.Length - At))
            ThrowTruncated();
        return (int)count;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Bytes ReadText()
    {
        var length = ReadCount();
        At += length;
        return new Bytes(from.Slice(At - length, length));
    }

    /// <summary>Bytes that have no length prefix.</summary>
    public ReadOnlySpan<byte> Read(int length)
    {
        if (length > _span.Length - At)
            ThrowTruncated();
        At += length;
        return _span.Slice(At - length, length);
    }

    private static void ThrowTruncated() => throw new InvalidDataException("truncated record");
}
