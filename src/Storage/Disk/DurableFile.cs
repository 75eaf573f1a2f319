using System.Buffers.Binary;

namespace Failover.Storage.Disk;

/// <summary>
/// A small file that is replaced atomically: written under a temporary name, synced and renamed. For rarely changed
/// state that must be durable before a reply is sent, such as an acceptor's promise.
/// </summary>
/// <remarks>
/// Not thread-safe. If <see cref="Save"/> throws, the next start may find either content, so the caller must not send a
/// reply that depends on the new one.
/// </remarks>
internal sealed class DurableFile(string path, IDisk? disk = null)
{
    private const string Kind = "FOVRNOD";
    private const uint FirstMagic = 0x31465644; // "DVF1"
    private const int ChecksumBytes = 4;

    /// <summary>
    /// Since format 4 the header is the magic number, the release, and a checksum of the rest of the file.
    /// </summary>
    private const int ChecksumAt = FileFormat.MagicBytes + FileFormat.ReleaseBytes;

    private readonly IDisk _disk = disk ?? LocalDisk.Instance;

    public string Path { get; } = System.IO.Path.GetFullPath(path);

    /// <summary>The format that <see cref="Load"/> found; 0 if the file is missing or not loaded yet.</summary>
    public int Found { get; private set; }

    /// <summary>The format to write. A file is never downgraded.</summary>
    public int Format { get; set; } = FileFormat.Shared;

    /// <returns>Null if the file does not exist.</returns>
    /// <exception cref="UnknownFormatException">A later release wrote it.</exception>
    /// <exception cref="StorageException">The file is unreadable or corrupt.</exception>
    public byte[]? Load()
    {
        try
        {
            var bytes = _disk.ReadAll(Path);
            // A killed process may have renamed the file without syncing the directory.
            _disk.SyncDirectory(System.IO.Path.GetDirectoryName(Path)!);
            (Found, var content) = Parse(bytes);
            return bytes[content..];
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new StorageException("read", Path, e.Message, e);
        }
    }

    /// <exception cref="StorageException">The write failed.</exception>
    public void Save(ReadOnlySpan<byte> content)
    {
        byte[] bytes = [.. FileFormat.Preamble(Kind, Math.Max(Format, Found)), .. new byte[ChecksumBytes], .. content];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(ChecksumAt), Sum(bytes, ChecksumAt + ChecksumBytes));
        try
        {
            _disk.WriteAtomically(Path, bytes);
        }
        catch (Exception e) when (StorageException.ShouldWrap(e))
        {
            throw new StorageException("write", Path, e.Message, e);
        }
    }

    /// <returns>The format and the offset of the content.</returns>
    private (int Format, int Content) Parse(byte[] bytes)
    {
        if (HasValidChecksum(bytes, ChecksumBytes))
            return (FileFormat.Legacy, ChecksumBytes);
        if (HasValidChecksum(bytes, ChecksumAt + ChecksumBytes))
            return (
                FileFormat.Detect(Path, bytes, Kind, 4, 5, FileFormat.Shared, FileFormat.Level5),
                ChecksumAt + ChecksumBytes
            );

        // Format 1 has the length between the magic number and the checksum.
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

    /// <param name="header">The length of the header, which ends with the checksum.</param>
    private static bool HasValidChecksum(byte[] bytes, int header) =>
        bytes.Length >= header
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(header - ChecksumBytes)) == Sum(bytes, header);

    private static uint Sum(byte[] bytes, int header) =>
        Checksum.Of(bytes.AsSpan(header), Checksum.Of(bytes.AsSpan(0, header - ChecksumBytes)));
}
