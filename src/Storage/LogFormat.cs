using System.Runtime.InteropServices;

namespace Failover.Storage;

/// <summary>The first bytes of every segment. A file that strayed here from another life of the data is refused.</summary>
/// <param name="FirstFrame">The number of the first frame in it.</param>
/// <param name="Sum">The checksum of all before it.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct SegmentHeader(ulong Magic, Guid Data, long FirstFrame, uint Sum)
{
    public const int Bytes = 36;

    private const ulong LogMagic = 0x33474F4C52564F46; // "FOVRLOG3"

    public static SegmentHeader For(DataId data, long firstFrame)
    {
        var header = new SegmentHeader(LogMagic, data.Value, firstFrame, 0);
        return header with { Sum = Checksum.Of(MemoryMarshal.AsBytes(new ReadOnlySpan<SegmentHeader>(in header))) };
    }

    /// <returns>Null: the file is shorter than that.</returns>
    public static SegmentHeader? Read(ReadOnlySpan<byte> bytes) =>
        MemoryMarshal.TryRead(bytes, out SegmentHeader header) ? header : null;
}

/// <summary>
/// The head of each frame. A frame is a group of records that was written and synced together. The next frame is written only
/// after this one's sync, so a valid later header proves that this frame was whole on disk.
/// </summary>
/// <param name="Length">Bytes of content; never 0, so that zeros are never a header.</param>
/// <param name="ContentSum">The content's checksum.</param>
/// <param name="Number">Counts the frames of a data directory without gaps.</param>
/// <param name="Sum">
/// The checksum of all before it and of the segment's header: no value that a client stores looks like a frame.
/// </param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct FrameHeader(int Length, uint ContentSum, long Number, uint Sum)
{
    public const int Bytes = 20;

    public static FrameHeader For(ReadOnlySpan<byte> content, long number, uint segment) =>
        new FrameHeader(content.Length, Checksum.Of(content), number, 0).Sealed(segment);

    /// <returns>Null: the bytes do not begin with a header that was written whole.</returns>
    public static FrameHeader? Read(ReadOnlySpan<byte> bytes, uint segment) =>
        bytes.Length >= Bytes
        && MemoryMarshal.Read<FrameHeader>(bytes) is { Length: > 0 } header
        && header == header.Sealed(segment)
            ? header
            : null;

    private FrameHeader Sealed(uint segment)
    {
        var header = this with { Sum = segment };
        return header with { Sum = Checksum.Of(MemoryMarshal.AsBytes(new ReadOnlySpan<FrameHeader>(in header))) };
    }
}
