using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>A log record that truncates or commits earlier entries.</summary>
/// <param name="IsTruncation">
/// True: entries after <paramref name="Sequence"/> are discarded. False: entries up to it are committed.
/// </param>
internal readonly record struct LogMark(bool IsTruncation, long Sequence)
{
    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(IsTruncation ? EntryCodec.Truncation : EntryCodec.Committed);
        writer.Write7BitEncodedInt64(Sequence);
    }

    /// <returns>Null if the next record is an entry; the reader is then not advanced.</returns>
    public static LogMark? Read(BinaryReader reader)
    {
        var kind = reader.ReadByte();
        if (kind is EntryCodec.Truncation or EntryCodec.Committed)
            return new LogMark(kind == EntryCodec.Truncation, reader.Read7BitEncodedInt64());
        reader.BaseStream.Position--;
        return null;
    }
}
