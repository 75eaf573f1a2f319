using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>A log record that truncates or commits earlier entries.</summary>
/// <param name="IsTruncation">
/// True: entries after <paramref name="Sequence"/> are discarded. False: entries up to it are committed.
/// </param>
internal readonly record struct LogMark(bool IsTruncation, long Sequence)
{
    /// <summary>An estimate, for accounting.</summary>
    public const int DefaultBytes = 4;

    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(IsTruncation ? EntryCodec.Truncation : EntryCodec.Committed);
        writer.Write7BitEncodedInt64(Sequence);
    }

    /// <returns>Null if the next record is an entry; <paramref name="records"/> is then not advanced.</returns>
    public static LogMark? Take(ref ReadOnlyMemory<byte> records)
    {
        var bytes = records.Span;
        if (bytes[0] is not (EntryCodec.Truncation or EntryCodec.Committed))
            return null;
        long sequence = 0;
        var length = 1;
        do sequence |= (long)(bytes[length] & 0x7F) << (7 * (length - 1));
        while (bytes[length++] >= 0x80);
        records = records[length..];
        return new LogMark(bytes[0] == EntryCodec.Truncation, sequence);
    }
}
