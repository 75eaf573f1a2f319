using System.Buffers.Binary;

namespace Failover.Storage;

/// <summary>Where a partition's replica is stored. The numbers are part of format 6.</summary>
internal enum ReplicaKind : byte
{
    /// <summary>There is no replica. The id is reserved for the next one.</summary>
    Absent = 0,

    /// <summary>The replica has written nothing, and has no files.</summary>
    Empty = 1,

    /// <summary>In its own directory, in format 1 or 3.</summary>
    Private = 2,

    /// <summary>In the shared log.</summary>
    Shared = 3,
}

/// <summary>One partition's entry in the catalog.</summary>
/// <param name="Snapshot">The number of a shared replica's snapshot; 0 if it has none.</param>
/// <param name="FirstFrame">The replica's sections in earlier frames of the shared log are obsolete.</param>
/// <param name="PrivateEnd">
/// If not 0, the replica begins with its former directory instead of a snapshot, and that log ends before this frame.
/// </param>
internal readonly record struct CatalogEntry(
    PartitionId Partition,
    DataId Id,
    ReplicaKind Kind,
    long Snapshot = 0,
    long FirstFrame = 0,
    long PrivateEnd = 0
)
{
    /// <summary>The replica depends on a directory of its own, which the start-up migration replaces.</summary>
    public bool IsLegacy => Kind == ReplicaKind.Private || PrivateEnd > 0;
}

/// <summary>
/// Lists a node's replicas and the files that they need. Replacing it is the commit point of every snapshot and deletion,
/// and it lets recovery tell a missing file from one that never existed.
/// </summary>
/// <param name="Log">The shared log's id.</param>
/// <param name="FirstSegment">The first frame of the oldest segment that is needed.</param>
/// <param name="LastSegment">The first frame of the newest segment; 0 if there is none yet.</param>
internal sealed record Catalog(DataId Log, long FirstSegment, long LastSegment, ImmutableArray<CatalogEntry> Entries)
{
    public static string PathIn(string directory) => Path.Combine(directory, "catalog");

    /// <returns>Null if the file does not exist.</returns>
    /// <exception cref="StorageException">It is unreadable or corrupt.</exception>
    public static Catalog? Load(IDisk disk, string directory)
    {
        if (new DurableFile(PathIn(directory), disk).Load() is not { } content)
            return null;
        using var reader = new BinaryReader(new MemoryStream(content));
        return new Catalog(
            reader.ReadId(),
            reader.ReadInt64(),
            reader.ReadInt64(),
            [
                .. reader.ReadList(r => new CatalogEntry(
                    new PartitionId(r.Read7BitEncodedInt()),
                    r.ReadId(),
                    (ReplicaKind)r.ReadByte(),
                    r.Read7BitEncodedInt64(),
                    r.Read7BitEncodedInt64(),
                    r.Read7BitEncodedInt64()
                )),
            ]
        );
    }

    /// <summary>
    /// The id of a partition's first replica. It derives from the log's id, so it survives a crash without being written.
    /// </summary>
    public static DataId FirstId(DataId log, PartitionId partition)
    {
        var bytes = log.Value.ToByteArray();
        BinaryPrimitives.WriteInt32LittleEndian(
            bytes,
            BinaryPrimitives.ReadInt32LittleEndian(bytes) ^ ~partition.Value
        );
        return new DataId(new Guid(bytes));
    }

    /// <exception cref="StorageException">The write failed.</exception>
    public void Save(IDisk disk, string directory)
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content);
        writer.Write(Log);
        writer.Write(FirstSegment);
        writer.Write(LastSegment);
        writer.Write(Entries.Length);
        foreach (var entry in Entries)
        {
            writer.Write7BitEncodedInt(entry.Partition.Value);
            writer.Write(entry.Id);
            writer.Write((byte)entry.Kind);
            writer.Write7BitEncodedInt64(entry.Snapshot);
            writer.Write7BitEncodedInt64(entry.FirstFrame);
            writer.Write7BitEncodedInt64(entry.PrivateEnd);
        }
        new DurableFile(PathIn(directory), disk).Save(content.ToArray());
    }
}
