using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>Says something of the entries before it in a log on disk.</summary>
/// <param name="IsTruncation">Those behind <paramref name="Sequence"/> are gone. Otherwise, those up to it are committed for good.</param>
internal readonly record struct LogMark(bool IsTruncation, long Sequence)
{
    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(IsTruncation ? EntryCodec.Truncation : EntryCodec.Committed);
        writer.Write7BitEncodedInt64(Sequence);
    }

    /// <returns>Null: there is an entry, and the reader stands before it as it did.</returns>
    public static LogMark? Read(BinaryReader reader)
    {
        var kind = reader.ReadByte();
        if (kind is EntryCodec.Truncation or EntryCodec.Committed)
            return new LogMark(kind == EntryCodec.Truncation, reader.Read7BitEncodedInt64());
        reader.BaseStream.Position--;
        return null;
    }
}
