using System.Buffers.Binary;
using System.Threading.Channels;
using Failover.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Failover.Logs.Sources;

/// <summary>The end of the acknowledged events in an inbox partition.</summary>
/// <param name="Count">The number of events up to that position.</param>
internal readonly record struct Accepted(long Count, long Position);

/// <summary>Records <see cref="Accepted"/> outside the segments, because a truncated segment looks like a shorter one.</summary>
/// <remarks>
/// It is written after the events are on disk, and synced in the background at once, so it trails them by a sync or two. Waiting for
/// that sync would double the latency of every request. Syncing both files in parallel would let the record get ahead of the events,
/// and an ordinary power failure would look like a loss.
/// </remarks>
internal sealed class AcceptedFile : IAsyncDisposable
{
    private const int FieldBytes = 2 * sizeof(long);
    private const int RecordBytes = FieldBytes + sizeof(uint);

    private readonly FileStream _file;
    private readonly Task _syncing;

    /// <summary>Writes that arrive during a sync share the next one.</summary>
    private readonly Channel<Accepted> _unsynced = Channel.CreateBounded<Accepted>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    public AcceptedFile(string partition, Action<SafeFileHandle, string> sync)
    {
        _file = PrivateFiles.Open(PathIn(partition), FileMode.OpenOrCreate, FileShare.Read | FileShare.Delete);
        _syncing = SyncWrites(_file.SafeFileHandle, sync);
    }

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
        _unsynced.Writer.TryWrite(accepted);
    }

    /// <summary>Waits for the last sync.</summary>
    public async ValueTask DisposeAsync()
    {
        _unsynced.Writer.TryComplete();
        await _syncing;
        await _file.DisposeAsync();
    }

    private async Task SyncWrites(SafeFileHandle file, Action<SafeFileHandle, string> sync)
    {
        await foreach (var _ in _unsynced.Reader.ReadAllAsync())
        {
            try
            {
                sync(file, _file.Name);
            }
            catch (StorageException)
            {
                // The events are on disk, and the next write replaces the whole record.
            }
        }
    }

    private static string PathIn(string partition) => Path.Combine(partition, "accepted");
}
