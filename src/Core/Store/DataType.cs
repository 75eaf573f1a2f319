using Failover.Core.Store.Hashes;
using Failover.Core.Store.Lists;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Sets;
using Failover.Core.Store.SortedSets;
using Failover.Core.Store.Streams;
using Failover.Core.Store.Strings;

namespace Failover.Core.Store;

/// <summary>A kind of value and its edits. Replication, storage and the change feed know types only through this class.</summary>
/// <param name="tag">Identifies it in logs and snapshots.</param>
/// <param name="name">As Redis' <c>TYPE</c> reports it.</param>
/// <param name="events">The class of its keyspace notifications.</param>
internal abstract class DataType(byte tag, string name, KeyEvents events)
{
    /// <summary>A JSON document, stored through HTTP or by an older release.</summary>
    public static readonly DataType Json = new JsonType(0);
    public static readonly DataType String = new StringType(1);
    public static readonly DataType Hash = new HashType(2);
    public static readonly DataType List = new ListType(3);
    public static readonly DataType UnorderedSet = new SetType(4);
    public static readonly DataType SortedSet = new SortedSetType(5);
    public static readonly DataType Stream = new StreamType(6);

    /// <summary>The approximate size of a piece of <see cref="ToJsonPieces"/>.</summary>
    public const int PieceBytes = 32 << 10;

    /// <summary>The approximate size of an edit of <see cref="Rebuild"/>.</summary>
    protected const int SliceBytes = 16 << 10;

    private static readonly DataType[] ByTag = [Json, String, Hash, List, UnorderedSet, SortedSet, Stream];

    public byte Tag => tag;
    public string Name => name;
    public KeyEvents Events => events;

    /// <summary>Its values are plain bytes rather than records.</summary>
    public virtual bool IsText => false;

    /// <summary>Leaves whose <see cref="Trees.TreeNode.Prefix"/> is below this are rarely changed, and are compressed.</summary>
    public virtual ulong CompressedBelow => 0;

    public static DataType Of(byte tag) => tag < ByTag.Length ? ByTag[tag] : throw Unknown(tag);

    /// <returns>Null for an unknown name. A JSON document has no name of its own.</returns>
    public static DataType? Named(string name) => Array.Find(ByTag, type => type != Json && type.Name == name);

    /// <summary>Must be deterministic, and must copy the arguments that it keeps.</summary>
    /// <param name="before">The current value; the default if the key is absent.</param>
    /// <param name="space">
    /// The pages of the live map that will store the result. The edit then consumes <paramref name="before"/>. With null, both values
    /// stay valid, and share their memory.
    /// </param>
    /// <returns>The default if the key must be deleted.</returns>
    public virtual Value Edit(
        in Value before,
        byte operation,
        ReadOnlySpan<Bytes> arguments,
        PageSpace? space = null
    ) => throw new InvalidDataException($"unknown {name} edit ({operation})");

    /// <summary>Small edits that build a collection from the empty value, so that it can be copied in slices.</summary>
    public virtual IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild(Value value) => [];

    public abstract Bytes ToJson(in Value value);

    /// <summary>The value for a backup. A collection is split into documents of about this size.</summary>
    public virtual IEnumerable<Bytes> ToJsonParts(Value value, int partBytes) => [ToJson(value)];

    /// <summary>The text of <see cref="ToJson"/>, in consecutive pieces. Each is valid until the next is requested.</summary>
    public virtual IEnumerable<Bytes> ToJsonPieces(Value value) => [ToJson(value)];

    /// <summary>Reverses <see cref="ToJsonParts"/>: the whole value, or an edit that adds one part.</summary>
    /// <returns>Null if the document is not of this type.</returns>
    public abstract Effect? FromJson(Bytes key, Bytes json);

    /// <summary>Turns arrays or objects into the pieces of a single one.</summary>
    /// <param name="openingBytes">The length of the text before the first element of each part.</param>
    protected static IEnumerable<Bytes> Concatenate(IEnumerable<Bytes> parts, int openingBytes)
    {
        var closing = default(Bytes);
        foreach (var part in parts)
        {
            if (closing.Length > 0)
                yield return ",";
            yield return new Bytes(part.Memory[(closing.Length > 0 ? openingBytes : 0)..^1]);
            closing = new Bytes(part.Memory[^1..]);
        }

        yield return closing;
    }

    private static InvalidDataException Unknown(byte tag) => new($"unknown value type ({tag})");

    private sealed class JsonType(byte tag) : DataType(tag, "string", KeyEvents.String)
    {
        public override bool IsText => true;

        public override Bytes ToJson(in Value value) => value.Text;

        public override Effect? FromJson(Bytes key, Bytes json) => new(EffectKind.Replace, key, 0, json, Tag);
    }
}
