namespace Failover.Core.Store.Hashes;

/// <summary>One field of a hash.</summary>
/// <param name="IsJson">It came from a JSON object, and <paramref name="Content"/> is its JSON text: a number stays a number.</param>
internal readonly record struct Field(Bytes Name, Bytes Content, bool IsJson = false)
{
    public Bytes Value => IsJson ? new Bytes(JsonBytes.FromJson(Content)) : Content;

    public int Size => PackedWriter.SizeOf(Name) + 1 + PackedWriter.SizeOf(Content);

    public static Field Read(ref PackedReader reader) => new(reader.ReadText(), reader.ReadText(), reader.ReadFlag());

    public void WriteTo(ref PackedWriter writer)
    {
        writer.Write(Name);
        writer.Write(Content);
        writer.Write(IsJson);
    }
}
