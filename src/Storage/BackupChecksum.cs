using System.Buffers;
using System.Globalization;
using Failover.Storage.Disk;

namespace Failover.Storage;

/// <summary>The last field of a backup's line: the CRC-32C of the bytes before it.</summary>
/// <remarks>
/// With the links between lines it covers the whole file. Unlike one checksum for the file, it locates the damage, survives a change
/// of line endings, and still protects the lines that a filter keeps.
/// </remarks>
internal static class BackupChecksum
{
    private const int MaxDigits = 10;

    private static ReadOnlySpan<byte> Field => ",\"crc\":"u8;

    /// <summary>Continues a line whose other fields have this checksum.</summary>
    public static void WriteField(IBufferWriter<byte> line, uint checksum)
    {
        line.Write(Field);
        checksum.TryFormat(line.GetSpan(MaxDigits), out var length, provider: CultureInfo.InvariantCulture);
        line.Advance(length);
    }

    /// <returns>Null if the line does not end with a checksum.</returns>
    public static bool? Matches(ReadOnlySpan<byte> line) =>
        line.LastIndexOf(Field) is >= 0 and var start
        && line[(start + Field.Length)..] is [.. var digits, (byte)'}']
        && uint.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var expected)
            ? Checksum.Of(line[..start]) == expected
            : null;
}
