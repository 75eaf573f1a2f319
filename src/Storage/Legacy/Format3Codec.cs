using Failover.Core.Store;

namespace Failover.Storage.Legacy;

/// <summary>The map in a format 3 snapshot: JSON values with relative TTLs.</summary>
internal static class Format3Codec
{
    public static StoredMap ReadMap(BinaryReader reader) =>
        StoredMap.Empty.With(
            reader.ReadList(r =>
                KeyValuePair.Create(r.ReadText(), new StoredValue(r.ReadText(), r.Read7BitEncodedInt64(), r.ReadTime()))
            )
        );
}
