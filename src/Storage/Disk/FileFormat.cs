using System.Text;

namespace Failover.Storage.Disk;

/// <summary>
/// A file begins with seven letters for its kind and one character for its format number. All kinds share one sequence
/// of numbers; see <c>docs/internals/formats.md</c>.
/// </summary>
internal static class FileFormat
{
    /// <summary>Only read. Each replica has its own directory, and small files have no magic number.</summary>
    public const int Legacy = 3;

    /// <summary>Adds executed entries, typed values and the shared log.</summary>
    public const int Shared = 6;

    /// <summary>Only for a segment of the shared log that overwrites an obsolete one.</summary>
    public const int Recycled = 7;

    /// <summary>Only for the node's small files. It marks a directory whose log or votes may need protocol level 5.</summary>
    public const int Level5 = 8;

    public const int MagicBytes = 8;

    /// <summary>
    /// Since format 4 the magic number is followed by the first release that reads the file, so that an older release can
    /// name it in its error message.
    /// </summary>
    public const int ReleaseBytes = 8;

    /// <summary>The magic number and, since format 4, the release.</summary>
    public static byte[] Preamble(string kind, int format)
    {
        var release = format switch
        {
            Legacy => "",
            4 => "0.2.0\0\0\0",
            5 or 6 => "0.3.0\0\0\0",
            Recycled => "0.4.0\0\0\0",
            Level5 => "0.5.0\0\0\0",
            _ => throw new ArgumentOutOfRangeException(nameof(format)),
        };
        return Encoding.ASCII.GetBytes($"{kind}{format}{release}");
    }

    /// <returns>The one of the <paramref name="known"/> formats that the file has.</returns>
    /// <exception cref="UnknownFormatException">It is a file of this kind in another format.</exception>
    /// <exception cref="CorruptFileException">Its preamble is invalid.</exception>
    public static int Detect(string path, ReadOnlySpan<byte> file, string kind, params ReadOnlySpan<int> known)
    {
        var number = file.Length >= MagicBytes && Ascii.Equals(file[..kind.Length], kind) ? file[kind.Length] - '0' : 0;
        if (known.Contains(number) && file.StartsWith(Preamble(kind, number)))
            return number;
        // The range covers digits and capital letters, and excludes most corrupted digits.
        if (known.Contains(number) || number is < 1 or > 42)
            throw new CorruptFileException(path, 0, "invalid magic number");
        // A later format names a later release.
        foreach (var format in known)
        {
            if (format > Legacy && file[MagicBytes..].StartsWith(Preamble(kind, format).AsSpan(MagicBytes)))
                throw new CorruptFileException(path, 0, "invalid format number");
        }

        var release = file[MagicBytes..Math.Min(file.Length, MagicBytes + ReleaseBytes)].TrimEnd((byte)0);
        var isNamed = number > Legacy && !release.IsEmpty && !release.ContainsAnyExceptInRange((byte)'+', (byte)'z');
        throw new UnknownFormatException(
            path,
            $"in format {number}: start {(isNamed ? $"release {Encoding.ASCII.GetString(release)} or later" : "that version")}"
        );
    }
}

/// <summary>The file is intact, but this release cannot read it. It must not be moved or changed.</summary>
internal sealed class UnknownFormatException(string path, string what)
    : StorageException("read", path, $"it was written by another version of the program, {what}");
