using System.Buffers;
using System.Runtime.CompilerServices;

namespace Failover.Core.Store;

/// <summary>A reusable, growing buffer in the encoding of <see cref="PackedWriter"/>.</summary>
/// <param name="maxRetainedBytes">A larger array is released when the buffer is cleared.</param>
internal sealed class PackedBuffer(int maxRetainedBytes = 256 * 1024) : IBufferWriter<byte>
{
    /// <summary>For a buffer that each of thousands of idle clients keeps.</summary>
    public const int PerClient = 16 * 1024;

    /// <summary>The runtime puts an array of about this size into the old generation.</summary>
    private const int LargeObjectBytes = 80 * 1024;

    private byte[] _bytes = [];

    /// <summary>Its large arrays are <see cref="LargeBuffers"/>, so any write invalidates earlier slices of <see cref="Written"/>.</summary>
    public bool IsPooled { get; init; }

    /// <summary>Setting it discards what was written later.</summary>
    public int Length { get; set; }

    public int Capacity => _bytes.Length;

    /// <summary>Valid until the buffer is reused.</summary>
    public Memory<byte> Written => _bytes.AsMemory(0, Length);

    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > maxRetainedBytes)
            Replace([]);
    }

    /// <summary>Returns the content in an array that the caller owns, and clears the buffer.</summary>
    public Bytes Take()
    {
        var (bytes, length) = (_bytes, Length);
        if (bytes.Length > maxRetainedBytes)
        {
            _bytes = [];
        }
        else
        {
            bytes =
                IsPooled && length >= LargeObjectBytes
                    ? LargeBuffers.Rent(length)
                    : GC.AllocateUninitializedArray<byte>(length);
            _bytes.AsSpan(0, length).CopyTo(bytes);
        }

        Length = 0;
        return new(bytes.AsMemory(0, length));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(byte value)
    {
        Reserve(1);
        _bytes[Length++] = value;
    }

    public void Write(long number)
    {
        var writer = new PackedWriter(GetSpan(10));
        writer.Write(number);
        Length += writer.Length;
    }

    public void Write(Bytes text)
    {
        var writer = new PackedWriter(GetSpan(text.Length + 5));
        writer.Write(text);
        Length += writer.Length;
    }

    /// <summary>Without a length prefix.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Length += bytes.Length;
    }

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(1, sizeHint));
        return _bytes.AsMemory(Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(Math.Max(1, sizeHint));
        return _bytes.AsSpan(Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Reserve(int count)
    {
        if (_bytes.Length - Length < count)
            Grow(count);
    }

    private void Grow(int count)
    {
        var size = Math.Max(Length + count + 64, _bytes.Length * 2);
        var larger =
            IsPooled && size > maxRetainedBytes ? LargeBuffers.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
        Written.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(byte[] bytes)
    {
        if (IsPooled && _bytes.Length > maxRetainedBytes)
            LargeBuffers.Return(_bytes);
        _bytes = bytes;
    }
}
