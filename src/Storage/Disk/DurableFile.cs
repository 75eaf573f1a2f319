using System.Buffers.Binary;

namespace Failover.Storage.Disk;

/// <summary>
/// A small file that always holds one whole <see cref="Save"/>: it is written aside, synced, and renamed over the old
/// one. For what must be on disk before an answer leaves and changes seldom, such as an acceptor's promise.
/// </summary>
/// <remarks>
/// One thread at a time. When <see cref="Save"/> throws, the next start may find either content: the owner must not
/// answer anything that depends on the new one.
/// </remarks>
internal sealed class DurableFile(string path, IDisk? disk = null)
{
    private const ulong Magic = 0x35444F4E52564F46; // "FOVRNOD5"
    private const uint FirstMagic = 0x31465644; // "DVF1"
    private const int ChecksumBytes = 4;

    /// <summary>Since format 4, the magic number, the release that reads it, and the checksum of both and the content.</summary>
    private const int ChecksumAt = FileFormat.MagicBytes + FileFormat.ReleaseBytes;

    private readonly IDisk _disk = disk ?? LocalDisk.Instance;

    public string Path { get; } = System.IO.Path.GetFullPath(path);

    /// <summary>The format in which the content was found; 0 before <see cref="Load"/>, and when there was none.</summary>
    public int Found { get; private set; }

    /// <summary>In which format to write. A file never goes back to an older one than it was found in.</summary>
    public int Format { get; set; } = FileFormat.Former;

    /// <returns>The content that was saved last; null when nothing ever was.</returns>
    /// <exception cref="UnknownFormatException">A later release wrote it.</exception>
    /// <exception cref="StorageException">The disk cannot be read, or the content is not what was saved.</exception>
    public byte[]? Load()
    {
        try
        {
            var bytes = _disk.ReadAll(Path);
            // A killed process may have left it without its name on disk. It counts from now on.
            _disk.SyncDirectory(System.IO.Path.GetDirectoryName(Path)!);
            (Found, var content) = Parse(bytes);
            return bytes[content..];
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (StorageException.IsMissingFor(e))
        {
            throw new StorageException("read", Path, e.Message, e);
        }
    }

    /// <exception cref="StorageException">The disk refused.</exception>
    public void Save(ReadOnlySpan<byte> content)
    {
        var format = Math.Max(Format, Found);
        var isNumbered = format > FileFormat.Former;
        var header = isNumbered ? ChecksumAt + ChecksumBytes : ChecksumBytes;
        var bytes = new byte[header + content.Length];
        content.CopyTo(bytes.AsSpan(header));
        if (isNumbered)
            (format == 4 ? "FOVRNOD40.2.0"u8 : "FOVRNOD50.3.0"u8).CopyTo(bytes);

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(header - ChecksumBytes), Sum(bytes, header));
        var aside = Path + ".tmp";
        try
        {
            using (var file = _disk.Open(aside, FileMode.Create))
            {
                file.Write(bytes, 0);
                file.Sync();
            }
            _disk.Rename(aside, Path);
            _disk.SyncDirectory(System.IO.Path.GetDirectoryName(Path)!);
        }
        catch (Exception e) when (StorageException.IsMissingFor(e))
        {
            throw new StorageException("write", Path, e.Message, e);
        }
    }

    /// <returns>The format, and where the content begins.</returns>
    private (int Format, int Content) Parse(byte[] bytes)
    {
        if (IsWhole(bytes, ChecksumBytes))
            return (FileFormat.Former, ChecksumBytes);
        if (IsWhole(bytes, ChecksumAt + ChecksumBytes))
        {
            if (bytes.AsSpan().StartsWith("FOVRNOD4"u8))
                return (4, ChecksumAt + ChecksumBytes);
            FileFormat.Check(Path, bytes, Magic);
            if (BinaryPrimitives.ReadUInt64LittleEndian(bytes) == Magic)
                return (FileFormat.Newest, ChecksumAt + ChecksumBytes);
        }

        // In the first format the length stands between the magic number and the checksum.
        const int first = 12;
        if (
            bytes.Length >= first
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == FirstMagic
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(4)) == bytes.Length - first
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8)) == Checksum.Of(bytes.AsSpan(first))
        )
            return (1, first);
        throw new CorruptFileException(Path, 0, "checksum mismatch");
    }

    /// <param name="header">How long the header is. It ends with the checksum of all else.</param>
    private static bool IsWhole(byte[] bytes, int header) =>
        bytes.Length >= header
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(header - ChecksumBytes)) == Sum(bytes, header);

    private static uint Sum(byte[] bytes, int header) =>
        Checksum.Of(bytes.AsSpan(header), Checksum.Of(bytes.AsSpan(0, header - ChecksumBytes)));
}
