using System.Buffers.Binary;
using System.Net.Http.Headers;
using Failover.Core.Replication;

namespace Failover.Node.Sites;

/// <summary>
/// The wire format of a log sent to the other site. Each frame has a length, a checksum, the commit position and the next entries. A frame
/// without entries is a keep-alive.
/// </summary>
internal static class LogStream
{
    /// <summary>The format that this release reads and writes. A response without the header has format 1.</summary>
    public const int Format = 1;

    /// <summary>The header by which the sender names its format.</summary>
    public const string FormatHeader = "Failover-Log-Format";

    private const int HeaderBytes = 8;
    private const int MaxFrame = 1 << 30;

    /// <summary>An idle stream sends an empty frame this often.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromMilliseconds(500);

    /// <exception cref="InvalidDataException">The sender's release writes another format.</exception>
    public static void CheckFormat(HttpResponseHeaders headers)
    {
        if (
            headers.TryGetValues(FormatHeader, out var formats)
            && formats.First() is var format
            && format != $"{Format}"
        )
            throw new InvalidDataException(
                $"the other site sends its log in format {format}, and this release reads format {Format}: upgrade this site first"
            );
    }

    internal sealed record Frame(long Commit, ImmutableArray<LogEntry> Entries);

    public static byte[] Encode(Frame frame)
    {
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        writer.Write(0L);
        writer.Write7BitEncodedInt64(frame.Commit);
        writer.Write7BitEncodedInt(frame.Entries.Length);
        foreach (var entry in frame.Entries)
            writer.Write(entry.Record.Span);
        var bytes = buffer.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - HeaderBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Checksum.Of(bytes.AsSpan(HeaderBytes)));
        return bytes;
    }

    /// <exception cref="EndOfStreamException">The stream has ended.</exception>
    /// <exception cref="InvalidDataException">The frame is corrupt.</exception>
    public static async Task<Frame> Read(Stream stream, CancellationToken cancellation)
    {
        var header = new byte[HeaderBytes];
        await stream.ReadExactlyAsync(header, cancellation);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is <= 0 or > MaxFrame)
            throw new InvalidDataException($"invalid frame length ({length} bytes)");
        var body = new byte[length];
        await stream.ReadExactlyAsync(body, cancellation);
        if (Checksum.Of(body) != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(4)))
            throw new InvalidDataException("frame checksum mismatch");
        using var reader = new BinaryReader(new MemoryStream(body));
        var commit = reader.Read7BitEncodedInt64();
        var count = reader.Read7BitEncodedInt();
        var entries = EntryCodec.TakeAll(body.AsMemory((int)reader.BaseStream.Position));
        return entries.Length == count
            ? new Frame(commit, entries)
            : throw new InvalidDataException($"received {entries.Length} entries, expected {count}");
    }
}
