using System.Buffers.Binary;
using System.Text;

namespace Failover.Storage.Disk;

/// <summary>
/// Every file begins with seven letters that say what it is, and a character that counts the formats. One number is for
/// all kinds of files: a kind that a release changes gets the next one. <c>docs/formats.md</c> has the table.
/// </summary>
internal static class FileFormat
{
    /// <summary>The oldest format that is still written. In it, a small file has no number.</summary>
    public const int Former = 3;

    /// <summary>Small files are written in it once every node of the formation reads it.</summary>
    public const int Newest = 5;

    public const int MagicBytes = 8;

    /// <summary>
    /// Behind the number, since format 4: the first release that reads it. So an older program can name what it takes to
    /// open the file.
    /// </summary>
    public const int ReleaseBytes = 8;

    /// <summary>Lets pass what has this magic number, or is no such file at all.</summary>
    /// <exception cref="UnknownFormatException">It is such a file, in another format.</exception>
    public static void Check(string path, ReadOnlySpan<byte> file, ulong magic)
    {
        if (!BinaryPrimitives.TryReadUInt64LittleEndian(file, out var found) || found == magic)
            return;
        // From 1 to 42: enough for letters behind the digits, and far from most of what damage makes of a digit.
        var number = (int)(found >> 56) - '0';
        if ((found ^ magic) << 8 != 0 || number is < 1 or > 42)
            return;
        var release = file[MagicBytes..Math.Min(file.Length, MagicBytes + ReleaseBytes)].TrimEnd((byte)0);
        var isNamed = number > Former && !release.IsEmpty && !release.ContainsAnyExceptInRange((byte)'+', (byte)'z');
        throw new UnknownFormatException(
            path,
            $"in format {number}: start {(isNamed ? $"release {Encoding.ASCII.GetString(release)} or a later one" : "that one")}"
        );
    }
}

/// <summary>A file is whole, but this program cannot read it. It must stay where it is.</summary>
internal sealed class UnknownFormatException(string path, string what)
    : StorageException("read", path, $"another version of the program wrote it, {what}");
