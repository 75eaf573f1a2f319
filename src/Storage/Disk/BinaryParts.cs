using Failover.Core.Store;

namespace Failover.Storage.Disk;

/// <summary>Field encodings shared by snapshots and logs.</summary>
internal static class BinaryParts
{
    public static void Write(this BinaryWriter writer, Bytes text)
    {
        writer.Write7BitEncodedInt(text.Length);
        writer.Write(text.Span);
    }

    public static void Write(this BinaryWriter writer, Position position)
    {
        writer.Write7BitEncodedInt64(position.Epoch.Value);
        writer.Write7BitEncodedInt64(position.Sequence);
    }

    public static void Write(this BinaryWriter writer, DataId id) => writer.Write(id.Value.ToByteArray());

    public static DataId ReadId(this BinaryReader reader) => new(new Guid(reader.ReadExactly(16)));

    public static Bytes ReadText(this BinaryReader reader) => new(reader.ReadExactly(reader.Read7BitEncodedInt()));

    public static Position ReadPosition(this BinaryReader reader) =>
        new(new Epoch(reader.Read7BitEncodedInt64()), reader.Read7BitEncodedInt64());

    public static TimeSpan ReadTime(this BinaryReader reader) => new(reader.Read7BitEncodedInt64());

    /// <summary>Lazily reads a 32-bit count and that many elements.</summary>
    public static IEnumerable<T> ReadList<T>(this BinaryReader reader, Func<BinaryReader, T> read)
    {
        for (var left = reader.ReadInt32(); left > 0; left--)
            yield return read(reader);
    }

    /// <exception cref="InvalidDataException">The input is too short.</exception>
    public static byte[] ReadExactly(this BinaryReader reader, long count)
    {
        var bytes = reader.ReadBytes(checked((int)count));
        return bytes.Length == count
            ? bytes
            : throw new InvalidDataException($"ends {count - bytes.Length} bytes early");
    }
}
