using System.Buffers.Binary;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Storage.Legacy;

/// <summary>
/// Reads a replica's directory in the first format: <c>identity</c>, one <c>snapshot-N.snap</c>, and the log since in
/// <c>log-N.seg</c>, where N is the number of the first frame.
/// </summary>
/// <remarks>The end of the log is detected as in <see cref="LogReader"/>. Format 1 has no commit marks.</remarks>
internal sealed class Format1Reader(IDisk disk, string directory)
{
    private const ulong SnapshotMagic = 0x31504E5352564F46; // "FOVRSNP1"
    private const ulong LogMagic = 0x31474F4C52564F46; // "FOVRLOG1"
    private const int LogHeaderBytes = 64;
    private const int FrameHeaderBytes = 24;
    private const int FrameAlignment = 8;
    private const string SnapshotExtension = ".snap";
    private const string LogExtension = ".seg";
    private const string Identity = "identity";

    private readonly List<LogEntry> _entries = [];
    private DataId _data;
    private long _nextFrame;

    /// <summary>Whether a file is in this format, by its name.</summary>
    public static bool Has(string path) =>
        Path.GetFileName(path) == Identity
        || path.EndsWith(SnapshotExtension, StringComparison.Ordinal)
        || path.EndsWith(LogExtension, StringComparison.Ordinal);

    /// <exception cref="CorruptFileException">Entries that were acknowledged are missing or damaged.</exception>
    public (DataId Data, Snapshot Snapshot, IReadOnlyList<LogEntry> Entries) Read()
    {
        // Format 1 creates this file last, and deletes it first when it finds corruption.
        var identity = new DurableFile(Path.Combine(directory, Identity), disk);
        if (identity.Load() is not { Length: 16 } data)
            throw new CorruptFileException(identity.Path, 0, "is missing");
        _data = new DataId(new Guid(data));

        // File numbers are zero-padded, so names sort numerically.
        var files = disk.List(directory);
        if (files.LastOrDefault(p => p.EndsWith(SnapshotExtension, StringComparison.Ordinal)) is not { } newest)
            throw new CorruptFileException(directory, 0, "the snapshot is missing");
        var snapshot = ReadSnapshot(newest);
        var first = Path.Combine(directory, $"log-{_nextFrame:D20}{LogExtension}");
        var log = files
            .Where(p => p.EndsWith(LogExtension, StringComparison.Ordinal) && string.CompareOrdinal(p, first) >= 0)
            .ToArray();
        if (log is [])
            throw new CorruptFileException(first, 0, "is missing");
        foreach (var path in log)
            ReadSegment(path, snapshot.At, isLast: path == log[^1]);
        return (_data, snapshot, _entries);
    }

    /// <summary>A sequence of blocks: length, checksum seeded with the block number, and records of one kind.</summary>
    private Snapshot ReadSnapshot(string path)
    {
        using var file = disk.OpenRead(path);
        using var reader = new BinaryReader(file);
        var entries = new List<KeyValuePair<Bytes, StoredValue>>();
        var epochs = ImmutableArray.CreateBuilder<EpochStart>();
        var sessions = ImmutableArray.CreateBuilder<SessionRecord>();
        var at = Position.Zero;
        if (file.Length < FileFormat.MagicBytes || reader.ReadUInt64() != SnapshotMagic)
            throw new CorruptFileException(path, 0, "has no snapshot header");
        for (var number = 0u; ; number++)
        {
            using var block = new BinaryReader(new MemoryStream(ReadBlock(reader, path, number)));
            var kind = block.ReadByte();
            while (block.BaseStream.Position < block.BaseStream.Length)
            {
                switch (kind)
                {
                    case 1:
                        if (new DataId(new Guid(block.ReadExactly(16))) != _data)
                            throw new CorruptFileException(path, 0, $"is not a snapshot of {_data}");
                        block.Read7BitEncodedInt64(); // Its own number.
                        _nextFrame = block.Read7BitEncodedInt64();
                        at = block.ReadPosition();
                        break;
                    case 2:
                        var (epoch, first) = block.ReadPosition();
                        epochs.Add(new EpochStart(epoch, first));
                        break;
                    case 3:
                        entries.Add(block.ReadFirstValue());
                        break;
                    case 4 or 6:
                        sessions.Add(block.ReadFirstSession(hasEpochs: kind == 6));
                        break;
                    case 5:
                        var counts = (
                            block.Read7BitEncodedInt64(),
                            block.Read7BitEncodedInt64(),
                            block.Read7BitEncodedInt64()
                        );
                        if (counts != (epochs.Count, entries.Count, sessions.Count) || file.Position != file.Length)
                            throw new CorruptFileException(path, file.Position, "wrong number of blocks");
                        return new Snapshot(
                            at,
                            epochs.ToImmutable(),
                            StoredMap.Empty.With(entries),
                            sessions.ToImmutable()
                        );
                    default:
                        throw new CorruptFileException(path, file.Position, $"unknown block kind ({kind})");
                }
            }
        }
    }

    private static byte[] ReadBlock(BinaryReader reader, string path, uint number)
    {
        var (at, length) = (reader.BaseStream.Position, reader.BaseStream.Length);
        if (length - at < 8)
            throw new CorruptFileException(path, at, "unexpected end of file");
        var (size, checksum) = (reader.ReadUInt32(), reader.ReadUInt32());
        if (size == 0 || size > length - at - 8)
            throw new CorruptFileException(
                path,
                at,
                $"block length is {size} bytes, but only {length - at - 8} remain"
            );
        var content = reader.ReadExactly(size);
        return Checksum.Of(content, number) == checksum
            ? content
            : throw new CorruptFileException(path, at, $"checksum mismatch in block {number}");
    }

    private void ReadSegment(string path, Position snapshot, bool isLast)
    {
        var bytes = disk.ReadAll(path);
        if (
            bytes.Length < LogHeaderBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes) != LogMagic
            || BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(8)) != _nextFrame
            || new DataId(new Guid(bytes.AsSpan(24, 16))) != _data
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(LogHeaderBytes - 4))
                != Checksum.Of(bytes.AsSpan(0, LogHeaderBytes - 4))
        )
            throw new CorruptFileException(path, 0, $"is not the log of {_data} from frame {_nextFrame} on");
        var salt = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(16));

        using var reader = new BinaryReader(new MemoryStream(bytes));
        var at = LogHeaderBytes;
        while (ReadFrameHeader(bytes, at, salt) is var (length, checksum, number) && number == _nextFrame)
        {
            var begin = at + FrameHeaderBytes;
            if (length > bytes.Length - begin || Checksum.Of(bytes.AsSpan(begin, length)) != checksum)
                break;
            reader.BaseStream.Position = begin;
            while (reader.BaseStream.Position < begin + length)
                ReadRecord(reader, path, snapshot);
            at = (begin + length + FrameAlignment - 1) & -FrameAlignment;
            _nextFrame++;
        }

        if (at >= bytes.Length || !bytes.AsSpan(at).ContainsAnyExcept((byte)0))
            return;
        for (var next = at; next < bytes.Length; next += FrameAlignment)
        {
            if (!isLast || ReadFrameHeader(bytes, next, salt) is { Number: var later } && later > _nextFrame)
                throw new CorruptFileException(path, at, $"frame {_nextFrame} is corrupt, but more of the log follows");
        }
    }

    private void ReadRecord(BinaryReader reader, string path, Position snapshot)
    {
        var at = reader.BaseStream.Position;
        if (reader.ReadFirstEntry(out var truncatedAfter) is not { } entry)
        {
            var kept = (int)Math.Max(0, truncatedAfter - snapshot.Sequence);
            if (kept < _entries.Count)
                _entries.RemoveRange(kept, _entries.Count - kept);
            return;
        }

        if (entry.Sequence <= snapshot.Sequence)
            return;
        var expected = snapshot.Sequence + _entries.Count + 1;
        if (entry.Sequence != expected)
            throw new CorruptFileException(path, at, $"found entry {entry.Position}, expected {expected}");
        _entries.Add(entry);
    }

    private static (int Length, uint Checksum, long Number)? ReadFrameHeader(byte[] bytes, int at, uint salt)
    {
        if (at > bytes.Length - FrameHeaderBytes)
            return null;
        var header = bytes.AsSpan(at, FrameHeaderBytes);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        return length > 0 && BinaryPrimitives.ReadUInt32LittleEndian(header[20..]) == Checksum.Of(header[..20], salt)
            ? (
                length,
                BinaryPrimitives.ReadUInt32LittleEndian(header[4..]),
                BinaryPrimitives.ReadInt64LittleEndian(header[8..])
            )
            : null;
    }
}
