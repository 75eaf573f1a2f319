using System.Buffers.Binary;
using System.Diagnostics;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Storage;

/// <summary>A snapshot on disk.</summary>
/// <param name="Data">Whose data it is.</param>
/// <param name="FirstFrame">The log's frames before this one are replaced by the snapshot.</param>
internal sealed record SnapshotFile(DataId Data, long FirstFrame, Snapshot Snapshot)
{
    private const ulong Magic = 0x33504E5352564F46; // "FOVRSNP3"
    private const int HeaderBytes = 12;
    private const int BufferBytes = 256 << 10;

    /// <summary>In small steps, so that the log's next fdatasync never waits for a large backlog.</summary>
    private const int SyncEveryBytes = 8 << 20;

    /// <summary>Writes and syncs the file.</summary>
    /// <exception cref="OperationCanceledException">It was no longer wanted.</exception>
    public void Write(IDisk disk, string path, CancellationToken cancellation = default)
    {
        using var file = disk.Open(path, FileMode.Create);
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        long end = HeaderBytes;
        long synced = 0;
        var checksum = 0u;

        writer.Write(Data.Value.ToByteArray());
        writer.Write(FirstFrame);
        writer.Write(Snapshot.At);
        writer.Write(Snapshot.Epochs.Length);
        foreach (var start in Snapshot.Epochs)
            writer.Write(new Position(start.Epoch, start.First));
        writer.Write(Snapshot.Entries.Count);
        foreach (var (key, value) in Snapshot.Entries)
        {
            writer.Write(key);
            writer.Write(value.Json);
            writer.Write7BitEncodedInt64(value.Version);
            writer.Write7BitEncodedInt64(value.Ttl.Ticks);
            Flush(BufferBytes);
        }
        writer.Write(Snapshot.Sessions.Length);
        foreach (var session in Snapshot.Sessions)
        {
            Write(writer, session);
            Flush(BufferBytes);
        }
        Flush(0);

        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(header, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], checksum);
        file.Write(header, 0);
        file.Sync();

        void Flush(int atLeast)
        {
            if (buffer.Length < atLeast)
                return;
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

    /// <exception cref="CorruptFileException">Anything is not as it was written.</exception>
    /// <exception cref="UnknownFormatException">A later release wrote it.</exception>
    public static SnapshotFile Read(IDisk disk, string path)
    {
        using var file = new BufferedStream(disk.OpenRead(path), BufferBytes);
        using var reader = new BinaryReader(file);
        var header = reader.ReadBytes(FileFormat.MagicBytes + FileFormat.ReleaseBytes);
        FileFormat.Check(path, header, Magic);
        file.Position = FileFormat.MagicBytes;
        if (
            file.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
            || reader.ReadUInt32() != ChecksumOfRest(file)
        )
            throw new CorruptFileException(path, 0, "checksum mismatch");

        file.Position = HeaderBytes;
        try
        {
            return new SnapshotFile(
                new DataId(new Guid(reader.ReadBytes(16))),
                reader.ReadInt64(),
                new Snapshot(
                    reader.ReadPosition(),
                    [.. Many(reader, ReadEpoch)],
                    StoredMap.Empty.With(Many(reader, ReadEntry)),
                    [.. Many(reader, ReadSession)]
                )
            );
        }
        catch (InvalidDataException unknown)
        {
            throw new UnknownFormatException(path, $"with {unknown.Message}");
        }
    }

    private static uint ChecksumOfRest(Stream file)
    {
        var checksum = 0u;
        var buffer = new byte[BufferBytes];
        for (var read = file.Read(buffer); read > 0; read = file.Read(buffer))
            checksum = Checksum.Of(buffer.AsSpan(0, read), checksum);
        return checksum;
    }

    private static IEnumerable<T> Many<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        for (var left = reader.ReadInt32(); left > 0; left--)
            yield return read(reader);
    }

    private static EpochStart ReadEpoch(BinaryReader reader)
    {
        var (epoch, first) = reader.ReadPosition();
        return new EpochStart(epoch, first);
    }

    private static KeyValuePair<Bytes, StoredValue> ReadEntry(BinaryReader reader) =>
        new(reader.ReadText(), new StoredValue(reader.ReadText(), reader.Read7BitEncodedInt64(), reader.ReadTime()));

    private static void Write(BinaryWriter writer, SessionRecord session)
    {
        writer.Write(session.Client);
        writer.Write7BitEncodedInt64(session.CompletedBelow);
        writer.Write(session.LastUsed);
        writer.Write(session.Answers.Length);
        foreach (var answer in session.Answers)
        {
            writer.Write7BitEncodedInt64(answer.Request);
            writer.Write(answer.Fingerprint);
            Write(writer, answer.Result);
        }
        writer.Write(session.Floor);
    }

    private static SessionRecord ReadSession(BinaryReader reader) =>
        new(
            reader.ReadText(),
            reader.Read7BitEncodedInt64(),
            reader.ReadPosition(),
            [.. Many(reader, r => new SessionAnswer(r.Read7BitEncodedInt64(), r.ReadUInt32(), ReadResult(r)))],
            reader.ReadPosition()
        );

    private static void Write(BinaryWriter writer, CommandResult result)
    {
        var (kind, version, count) = result switch
        {
            CommandResult.None => (0, 0, 0),
            CommandResult.Stored stored => (1, stored.Version, stored.Created ? 1 : 0),
            CommandResult.Updated updated => (2, updated.Version, updated.Count),
            CommandResult.Deleted => (3, 0, 0),
            CommandResult.NotFound => (4, 0, 0),
            CommandResult.VersionMismatch mismatch => (5, mismatch.Actual, 0),
            CommandResult.SessionExpired => (6, 0, 0),
            CommandResult.RequestReused => (7, 0L, 0),
            CommandResult.Added added => (8, added.Sum, 0),
            CommandResult.NotAdded => (9, 0, 0),
            _ => throw new UnreachableException($"Unhandled result: {result}"),
        };
        writer.Write((byte)kind);
        writer.Write7BitEncodedInt64(version);
        writer.Write7BitEncodedInt(count);
    }

    private static CommandResult ReadResult(BinaryReader reader) =>
        (reader.ReadByte(), reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt()) switch
        {
            (0, _, _) => CommandResult.None.Instance,
            (1, var version, var created) => new CommandResult.Stored(version, created == 1),
            (2, var version, var count) => new CommandResult.Updated(version, count),
            (3, _, _) => CommandResult.Deleted.Instance,
            (4, _, _) => CommandResult.NotFound.Instance,
            (5, var actual, _) => new CommandResult.VersionMismatch(actual),
            (6, _, _) => CommandResult.SessionExpired.Instance,
            (7, _, _) => CommandResult.RequestReused.Instance,
            (8, var sum, _) => new CommandResult.Added(sum),
            (9, _, _) => CommandResult.NotAdded.Instance,
            var (kind, _, _) => throw new InvalidDataException($"an unknown kind of result ({kind})"),
        };
}
