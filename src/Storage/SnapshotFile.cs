using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Store.Pages;

namespace Failover.Storage;

/// <summary>A snapshot on disk, or in transit to the other site. <c>docs/internals/formats.md</c> describes it.</summary>
/// <param name="Data">The replica that it belongs to.</param>
/// <param name="FirstFrame">The snapshot replaces the log's frames before this one.</param>
internal sealed record SnapshotFile(DataId Data, long FirstFrame, Snapshot Snapshot)
{
    public const string Extension = ".snapshot";

    private const string Kind = "FOVRSNP";
    private const int ChunkBytes = 32 << 10;

    /// <summary>Small enough that the log's next fdatasync never waits for a large backlog.</summary>
    private const int SyncEveryBytes = 1 << 20;

    /// <summary>Durably creates the file, which appears under its name only once it is complete.</summary>
    /// <returns>Its length.</returns>
    public long Publish(IDisk disk, string path, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var unfinished = path + DiskExtensions.Unfinished;
        try
        {
            Write(disk, unfinished, cancellation);
        }
        catch
        {
            // On a full disk the partial file would block log writes.
            disk.Delete(unfinished);
            throw;
        }

        disk.Move(unfinished, path);
        return disk.LengthOf(path);
    }

    /// <summary>Writes and syncs the file.</summary>
    public void Write(IDisk disk, string path, CancellationToken cancellation = default)
    {
        var preamble = FileFormat.Preamble(Kind, FileFormat.Shared);
        using var file = disk.Open(path, FileMode.Create);
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        long end = preamble.Length + sizeof(uint);
        long synced = 0;
        var checksum = 0u;

        writer.Write(Data);
        writer.Write(FirstFrame);
        writer.Write(Snapshot.At);
        writer.Write(Snapshot.Epochs.Length);
        foreach (var start in Snapshot.Epochs)
            writer.Write(new Position(start.Epoch, start.First));
        WriteMap(writer, Snapshot.Entries, FlushIfFull);
        SessionCodec.Write(writer, Snapshot.Sessions, FlushIfFull);
        Flush();
        file.Write([.. preamble, .. BitConverter.GetBytes(checksum)], 0);
        file.Sync();

        void FlushIfFull()
        {
            if (buffer.Length >= ChunkBytes)
                Flush();
        }

        void Flush()
        {
            cancellation.ThrowIfCancellationRequested();
            var bytes = buffer.GetBuffer().AsSpan(0, (int)buffer.Length);
            checksum = Checksum.Of(bytes, checksum);
            file.Write(bytes, end);
            end += bytes.Length;
            buffer.SetLength(0);
            if (end - synced < SyncEveryBytes)
                return;
            file.Sync();
            synced = end;
        }
    }

    /// <exception cref="CorruptFileException">The checksum does not match.</exception>
    /// <exception cref="UnknownFormatException">A later release wrote it.</exception>
    public static SnapshotFile Read(IDisk disk, string path, PagePool? pages = null, LoadProgress? progress = null)
    {
        using var file = new BufferedStream(disk.OpenRead(path), ChunkBytes);
        using var reader = new BinaryReader(file);
        var isLegacy = Verify(reader, path) == FileFormat.Legacy;
        try
        {
            var data = reader.ReadId();
            var firstFrame = reader.ReadInt64();
            var snapshot = new Snapshot(
                reader.ReadPosition(),
                [
                    .. reader
                        .ReadList(r => r.ReadPosition())
                        .Select(start => new EpochStart(start.Epoch, start.Sequence)),
                ],
                isLegacy ? Format3Codec.ReadMap(reader) : ReadMap(reader, pages, progress),
                SessionCodec.Read(reader.ReadExactly(file.Length - file.Position))
            );
            return new SnapshotFile(data, firstFrame, snapshot);
        }
        catch (InvalidDataException unknown)
        {
            throw new UnknownFormatException(path, $"with {unknown.Message}");
        }
    }

    /// <summary>Checks the whole file and positions the reader after its header.</summary>
    /// <returns>The format.</returns>
    private static int Verify(BinaryReader reader, string path)
    {
        var file = reader.BaseStream;
        var preamble = reader.ReadBytes(FileFormat.MagicBytes + FileFormat.ReleaseBytes);
        var format = FileFormat.Detect(path, preamble, Kind, FileFormat.Legacy, FileFormat.Shared);
        file.Position = FileFormat.Preamble(Kind, format).Length;
        var content = file.Position + sizeof(uint);
        if (file.Length <= content || reader.ReadUInt32() != ChecksumOfRest(file))
            throw new CorruptFileException(path, 0, "checksum mismatch");
        file.Position = content;
        return format;
    }

    private static uint ChecksumOfRest(Stream file)
    {
        var checksum = 0u;
        var buffer = new byte[2 * ChunkBytes];
        for (var read = file.Read(buffer); read > 0; read = file.Read(buffer))
            checksum = Checksum.Of(buffer.AsSpan(0, read), checksum);
        return checksum;
    }

    private static void WriteMap(BinaryWriter writer, StoredMap map, Action flush)
    {
        foreach (var chunk in MapCodec.Encode(map, ChunkBytes))
        {
            writer.Write(chunk.Length);
            writer.Write(chunk.Span);
            flush();
        }
        writer.Write(0);
    }

    private static StoredMap ReadMap(BinaryReader reader, PagePool? pages, LoadProgress? progress)
    {
        var (map, buffer) = (new ReplicatedMap(pages), new PackedBuffer());
        while (reader.ReadInt32() is > 0 and var length)
        {
            var chunk = buffer.GetMemory(length)[..length];
            reader.BaseStream.ReadExactly(chunk.Span);
            MapCodec.Load(map.Entries, chunk);
            progress?.Advance(length);
        }
        return map.HandOver();
    }
}
