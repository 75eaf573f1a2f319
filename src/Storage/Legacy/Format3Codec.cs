using Failover.Core.Store;

namespace Failover.Storage.Legacy;

/// <summary>The map in a format 3 snapshot: JSON values with relative TTLs.</summary>
internal static class Format3Codec
{
    /// <param name="flush">Called after each entry.</param>
    public static void WriteMap(BinaryWriter writer, StoredMap map, Action flush)
    {
        writer.Write(map.Count);
        foreach (var (key, value) in map)
        {
            writer.Write(key);
            writer.Write(value.Json);
            writer.Write7BitEncodedInt64(value.Version);
            writer.Write7BitEncodedInt64(value.Ttl.Ticks);
            flush();
        }
    }

    public static StoredMap ReadMap(BinaryReader reader) =>
        StoredMap.Empty.With(
            reader.ReadList(r =>
                KeyValuePair.Create(r.ReadText(), new StoredValue(r.ReadText(), r.Read7BitEncodedInt64(), r.ReadTime()))
            )
        );
}
