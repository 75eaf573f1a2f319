using System.Buffers.Binary;
using System.Text;

namespace Failover.Storage.Disk;

/// <summary>
/// A file begins with seven letters for its kind and one character for its format number. All kinds share one sequence
/// of numbers; see <c>docs/formats.md</c>.
/// </summary>
internal static class FileFormat
{
    /// <summary>The oldest format that is still written. Its small files have no magic number.</summary>
    public const int Legacy = 3;

    public const int Newest = 5;

    public const int MagicBytes = 8;

    /// <summary>
    /// Since format 4 the magic number is followed by the first release that reads the file, so that an older release
    /// can name it in its error message.
    /// </summary>
    public const int ReleaseBytes = 8;

    /// <summary>Rejects other formats of the same kind of file. An unrecognizable header is left to the checksum.</summary>
    /// <exception cref="UnknownFormatException">Only the format number differs from <paramref name="magic"/>.</exception>
    public static void Check(string path, ReadOnlySpan<byte> file, ulong magic)
    {
        if (!BinaryPrimitives.TryReadUInt64LittleEndian(file, out var found) || found == magic)
            return;
        // The range covers digits and capital letters, and excludes most corrupted digits.
        var number = (int)(found >> 56) - '0';
        if ((found ^ magic) << 8 != 0 || number is < 1 or > 42)
            return;
        var release = file[MagicBytes..Math.Min(file.Length, MagicBytes + ReleaseBytes)].TrimEnd((byte)0);
        var isNamed = number > Legacy && !release.IsEmpty && !release.ContainsAnyExceptInRange((byte)'+', (byte)'z');
        throw new UnknownFormatException(
            path,
            $"in format {number}: start {(isNamed ? $"release {Encoding.ASCII.GetString(release)} or a later one" : "that one")}"
        );
    }
}

/// <summary>The file is intact, but this release cannot read it. It must not be moved or changed.</summary>
internal sealed class UnknownFormatException(string path, string what)
    : StorageException("read", path, $"another version of the program wrote it, {what}");
