using System.Buffers;
using System.Globalization;
using System.Text;
using Failover.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Failover.Logs.Sources;

/// <summary>
/// One file of the inbox, with one JSON event per line. Each group commit ends with a mark, <c>#N</c>, where N is the number of events
/// written to the partition so far. Lines after the last mark are an incomplete write, and are ignored. A line <c>#=CRC</c> precedes each
/// event. Release 0.4.0 writes none, and skips them.
/// </summary>
/// <param name="Number">The creation time, so that it increases from file to file even if the directory was emptied.</param>
internal readonly record struct Segment(string Directory, long Number)
{
    /// <summary>A segment also starts with a mark. This many bytes contain that mark and no other.</summary>
    public const int Beginning = 32;

    private const string Extension = ".ndjson";
    private const int ChecksumBytes = 10;

    /// <summary>A position is the segment's number, and the offset within it in the lower bits.</summary>
    private const int OffsetBits = 31;

    public string Path => System.IO.Path.Combine(Directory, Number.ToString(CultureInfo.InvariantCulture) + Extension);

    /// <summary>Zero if a consumer has moved or deleted the file since it was listed.</summary>
    public long Length => new FileInfo(Path) is { Exists: true } file ? file.Length : 0;

    public static long PositionOf(long number, long offset) => (number << OffsetBits) | offset;

    public static (long Number, long Offset) Split(long position) =>
        (position >> OffsetBits, position & ((1L << OffsetBits) - 1));

    /// <summary>A partition's segments, the oldest first. Files with other names, such as copies, are ignored.</summary>
    public static Segment[] In(string directory)
    {
        var names = System
            .IO.Directory.EnumerateFiles(directory, "*" + Extension)
            .Select(System.IO.Path.GetFileNameWithoutExtension);
        return
        [
            .. names
                .Select(name => new Segment(
                    directory,
                    long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1
                ))
                .Where(segment => segment.Number >= 0)
                .OrderBy(segment => segment.Number),
        ];
    }

    /// <summary>Where a partition keeps the segments whose events are stored. They are not part of its backlog.</summary>
    public static string StoredIn(string partition) => System.IO.Path.Combine(partition, "stored");

    /// <summary>A partition's segments from this number on, including the stored ones; the oldest first.</summary>
    public static Segment[] From(string partition, long number)
    {
        // Segments move in order, oldest first. One that moves meanwhile is listed twice, but never missed.
        var segments = In(partition).AsEnumerable();
        if (!segments.Any(each => each.Number <= number) && System.IO.Directory.Exists(StoredIn(partition)))
            segments = In(StoredIn(partition)).UnionBy(segments, each => each.Number);
        return [.. segments.Where(each => each.Number >= number)];
    }

    /// <summary>Opens the file for reading, while another process may write or delete it.</summary>
    public SafeFileHandle Open() => File.OpenHandle(Path, share: FileShare.ReadWrite | FileShare.Delete);

    public static byte[] Mark(long count) => Encoding.ASCII.GetBytes($"\n#{count}\n");

    /// <summary>Writes an event's line and its checksum.</summary>
    public static void WriteEvent(ReadOnlySpan<byte> json, IBufferWriter<byte> lines)
    {
        var checksum = lines.GetSpan(ChecksumBytes);
        FormatChecksum(json, checksum);
        lines.Advance(ChecksumBytes);
        lines.Write("\n"u8);
        lines.Write(json);
        lines.Write("\n"u8);
    }

    public static bool HasChecksums(ReadOnlySpan<byte> text) => text.StartsWith("#="u8) || text.IndexOf("\n#="u8) >= 0;

    public static bool IsChecksumOf(ReadOnlySpan<byte> json, ReadOnlySpan<byte> line)
    {
        Span<byte> expected = stackalloc byte[ChecksumBytes];
        FormatChecksum(json, expected);
        return line.SequenceEqual(expected);
    }

    /// <summary>Finds the last intact mark.</summary>
    /// <returns>Where it ends, and its number; null if there is none.</returns>
    public static (int End, long Count)? LastMark(ReadOnlySpan<byte> text)
    {
        while (text.LastIndexOf("\n#"u8) is var start and >= 0)
        {
            var number = text[(start + 2)..];
            if (
                number.IndexOf((byte)'\n') is var length and >= 0
                && long.TryParse(number[..length], CultureInfo.InvariantCulture, out var count)
            )
                return (start + 2 + length + 1, count);
            text = text[..(start + 1)];
        }

        return null;
    }

    /// <summary>The partition's event count at an offset in this segment.</summary>
    /// <param name="end">Null for the end of the segment.</param>
    /// <returns>Null if it has no mark, because its first write failed.</returns>
    public long? CountAt(long? end = null)
    {
        using var file = Open();
        var length = RandomAccess.GetLength(file);
        var to = Math.Min(end ?? length, length);
        // The mark is almost always the last line, but is further back while a group is being written.
        for (var size = 64L; ; size *= 8)
        {
            var from = Math.Max(0, to - size);
            var text = new byte[to - from];
            RandomAccess.Read(file, text, from);
            if (LastMark(text) is { } mark)
                return mark.Count;
            if (from == 0)
                return null;
        }
    }

    /// <summary>The partition's event count at the end of these consecutive segments.</summary>
    public static long? CountAfter(IEnumerable<Segment> segments) =>
        segments.Reverse().Select(segment => segment.CountAt()).FirstOrDefault(count => count is not null);

    private static void FormatChecksum(ReadOnlySpan<byte> json, Span<byte> line)
    {
        "#="u8.CopyTo(line);
        Checksum.Of(json).TryFormat(line[2..], out _, "x8", CultureInfo.InvariantCulture);
    }
}
