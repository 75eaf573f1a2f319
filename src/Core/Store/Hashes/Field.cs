using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Hashes;

/// <summary>One field of a hash.</summary>
/// <param name="IsJson">It came from a JSON object, and <paramref name="Content"/> is its JSON text: a number stays a number.</param>
internal readonly record struct Field(Bytes Name, Bytes Content, bool IsJson = false)
{
    public Bytes Value => IsJson ? new Bytes(JsonBytes.FromJson(Content)) : Content;

    public int Size => PackedWriter.SizeOf(Name) + 1 + PackedWriter.SizeOf(Content);

    public static Field Read(ref PackedReader reader) => new(reader.ReadText(), reader.ReadText(), reader.ReadFlag());

    /// <param name="packed">The output of <see cref="WriteTo"/>.</param>
    public static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> packed) => Leaves.First(packed);

    /// <inheritdoc cref="NameIn"/>
    public static ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> packed)
    {
        var at = Leaves.Skip(packed, 0, 1);
        var content = Leaves.Read(packed, ref at);
        return packed[at] == 0 ? content : JsonBytes.FromJson(new Bytes(content.ToArray()));
    }

    /// <returns>The offset after the packed field at this offset.</returns>
    public static int End(ReadOnlySpan<byte> fields, int at) => Leaves.Skip(fields, at, 2) + 1;

    public void WriteTo(ref PackedWriter writer)
    {
        writer.Write(Name);
        writer.Write(Content);
        writer.Write(IsJson);
    }
}
