using System.Buffers.Binary;

namespace Failover.Core.Store.Hashes;

/// <summary>One record in a leaf of a <see cref="FieldTrie"/>. A leaf packs its records in hash order, each after its hash and length.</summary>
/// <param name="Start">The offset of its hash.</param>
/// <param name="Record">A packed field, followed by its insertion number.</param>
internal readonly record struct FieldEntry(uint Hash, int Start, int End, Bytes Record)
{
    public Field Field
    {
        get
        {
            var reader = new PackedReader(Record.Memory);
            return Field.Read(ref reader);
        }
    }

    public long Number
    {
        get
        {
            var reader = new PackedReader(Record.Memory);
            Field.Read(ref reader);
            return reader.ReadNumber();
        }
    }

    public static FieldEntry At(byte[] leaf, int start)
    {
        var reader = new PackedReader(leaf.AsMemory(start + sizeof(uint)));
        var record = reader.ReadText();
        return new(HashAt(leaf, start), start, start + sizeof(uint) + reader.At, record);
    }

    /// <returns>If the leaf has no such field, an empty entry at the place where it belongs.</returns>
    public static FieldEntry Find(byte[] leaf, uint hash, Bytes name)
    {
        var at = 0;
        while (at < leaf.Length && HashAt(leaf, at) <= hash)
        {
            var entry = At(leaf, at);
            if (entry.Hash == hash && new PackedReader(entry.Record.Memory).ReadText() == name)
                return entry;
            at = entry.End;
        }

        return new(hash, at, at, default);
    }

    public static int SizeOf(Bytes record) => record.Length == 0 ? 0 : sizeof(uint) + PackedWriter.SizeOf(record);

    /// <summary>A copy of the leaf in which another record takes this one's place.</summary>
    /// <param name="record">Empty removes the entry.</param>
    public byte[] ReplaceIn(byte[] leaf, Bytes record)
    {
        var copy = new byte[leaf.Length - (End - Start) + SizeOf(record)];
        leaf.AsSpan(..Start).CopyTo(copy);
        leaf.AsSpan(End..).CopyTo(copy.AsSpan(Start + SizeOf(record)));
        if (record.Length == 0)
            return copy;
        BinaryPrimitives.WriteUInt32LittleEndian(copy.AsSpan(Start), Hash);
        new PackedWriter(copy.AsSpan(Start + sizeof(uint))).Write(record);
        return copy;
    }

    private static uint HashAt(byte[] leaf, int start) => BinaryPrimitives.ReadUInt32LittleEndian(leaf.AsSpan(start));
}
