using System.Buffers.Binary;
using Failover.Storage.Disk;

namespace Failover.Logs.Sources;

/// <summary>The end of the acknowledged events in an inbox partition.</summary>
/// <param name="Count">The number of events up to that position.</param>
internal readonly record struct Accepted(long Count, long Position);

/// <summary>Records <see cref="Accepted"/> outside the segments, because a truncated segment looks like a shorter one.</summary>
/// <remarks>
/// It is written after the events are on disk, so it is never ahead of them. It is synced only when it is closed: a second sync
/// would double the latency of every request, and a record that is behind after a power failure loses no event.
/// </remarks>
internal sealed class AcceptedFile(string partition) : IDisposable
{
    private const int FieldBytes = 2 * sizeof(long);
    private const int RecordBytes = FieldBytes + sizeof(uint);

    private readonly FileStream _file = PrivateFiles.Open(
        PathIn(partition),
        FileMode.OpenOrCreate,
        FileShare.Read | FileShare.Delete
    );

    /// <returns>The default if the file is missing, damaged or being written.</returns>
    public static Accepted Read(string partition)
    {
        Span<byte> record = stackalloc byte[RecordBytes];
        if (!File.Exists(PathIn(partition)))
            return default;
        using var file = File.OpenHandle(PathIn(partition), share: FileShare.ReadWrite | FileShare.Delete);
        return
            RandomAccess.Read(file, record, 0) == RecordBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(record[FieldBytes..]) == Checksum.Of(record[..FieldBytes])
            ? new(
                BinaryPrimitives.ReadInt64LittleEndian(record),
                BinaryPrimitives.ReadInt64LittleEndian(record[sizeof(long)..])
            )
            : default;
    }

    public void Write(Accepted accepted)
    {
        Span<byte> record = stackalloc byte[RecordBytes];
        BinaryPrimitives.WriteInt64LittleEndian(record, accepted.Count);
        BinaryPrimitives.WriteInt64LittleEndian(record[sizeof(long)..], accepted.Position);
        BinaryPrimitives.WriteUInt32LittleEndian(record[FieldBytes..], Checksum.Of(record[..FieldBytes]));
        RandomAccess.Write(_file.SafeFileHandle, record, 0);
    }

    public void Dispose()
    {
        try
        {
            LocalDisk.Sync(_file.SafeFileHandle, _file.Name);
        }
        catch (StorageException)
        {
            // The events are on disk, and the record may be behind them.
        }

        _file.Dispose();
    }

    private static string PathIn(string partition) => Path.Combine(partition, "accepted");
}
