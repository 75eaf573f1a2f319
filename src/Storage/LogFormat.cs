using System.Runtime.InteropServices;

namespace Failover.Storage;

/// <summary>The start of a segment: preamble, log id, number of the first frame, and checksum.</summary>
internal readonly struct SegmentHeader
{
    public const string Kind = "FOVRLOG";

    /// <param name="log">Tells this log's segments from stray files. A format 3 log has its replica's id.</param>
    public SegmentHeader(int format, DataId log, long firstFrame)
    {
        Bytes =
        [
            .. FileFormat.Preamble(Kind, format),
            .. log.Value.ToByteArray(),
            .. BitConverter.GetBytes(firstFrame),
            .. new byte[sizeof(uint)],
        ];
        Sum = Checksum.Of(Bytes);
        MemoryMarshal.Write(Bytes.AsSpan(^sizeof(uint)), Sum);
    }

    public byte[] Bytes { get; }

    public uint Sum { get; }
}

/// <summary>
/// Since format 6 a frame consists of sections, each with the records of one replica, so that one frame and one sync can
/// serve several partitions.
/// </summary>
/// <param name="Length">Bytes of records that follow.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct SectionHeader(Guid Replica, int Length)
{
    public const int Bytes = 20;
}

/// <summary>
/// The head of each frame. A frame is a group of records that was written and synced together. The next frame is written only
/// after this one's sync, so a valid later header proves that this frame was whole on disk.
/// </summary>
/// <param name="Length">Bytes of content. Only an <see cref="EndMark"/> has none, so zeros are never a frame.</param>
/// <param name="ContentSum">The content's checksum.</param>
/// <param name="Number">Counts the frames of a log without gaps.</param>
/// <param name="Sum">
/// The checksum of all before it and of the segment's header: no value that a client stores looks like a frame.
/// </param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct FrameHeader(int Length, uint ContentSum, long Number, uint Sum)
{
    public const int Bytes = 20;
    public const int NumberOffset = 8;

    public static FrameHeader For(ReadOnlySpan<byte> content, long number, uint segment) =>
        new FrameHeader(content.Length, Checksum.Of(content), number, 0).Sealed(segment);

    /// <summary>Separates a recycled segment's frames from its stale content, until frame <paramref name="next"/> overwrites it.</summary>
    public static FrameHeader EndMark(long next, uint segment) => For([], next, segment);

    /// <returns>Null: the bytes do not begin with a frame's header that was written whole.</returns>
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
