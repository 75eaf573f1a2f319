using Failover.Core.Store.Hashes;
using Failover.Core.Store.Strings;

namespace Failover.Core.Store;

/// <summary>A kind of value and its edits. Replication, storage and the change feed know types only through this class.</summary>
/// <param name="tag">Identifies it in logs and snapshots.</param>
/// <param name="name">As Redis' <c>TYPE</c> reports it.</param>
internal abstract class DataType(byte tag, string name)
{
    /// <summary>A JSON document, stored through HTTP or by an older release.</summary>
    public static readonly DataType Json = new JsonType(0);
    public static readonly DataType String = new StringType(1);
    public static readonly DataType Hash = new HashType(2);

    private static readonly DataType[] ByTag = [Json, String, Hash];

    public byte Tag => tag;
    public string Name => name;

    public static DataType Of(byte tag) =>
        tag < ByTag.Length ? ByTag[tag] : throw new InvalidDataException($"an unknown type of value ({tag})");

    /// <summary>Must be deterministic, and must copy the arguments that it keeps.</summary>
    /// <param name="before">May be no value.</param>
    /// <returns>No value if the key is to be deleted.</returns>
    public virtual Value Edit(in Value before, byte operation, ReadOnlySpan<Bytes> arguments) =>
        throw new InvalidDataException($"an unknown edit of a {name} ({operation})");

    public abstract Bytes ToJson(in Value value);

    private sealed class JsonType(byte tag) : DataType(tag, "string")
    {
        public override Bytes ToJson(in Value value) => value.Bytes;
    }
}
