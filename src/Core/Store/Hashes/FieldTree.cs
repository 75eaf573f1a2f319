using System.Buffers.Binary;
using System.Numerics;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Records;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Hashes;

/// <summary>
/// A large hash as sorted records, two for each field. The first half is in insertion order: the field's number, then the packed field.
/// The second half has the links that find a number: 0xFF, the hash of the name, the number.
/// </summary>
/// <remarks>A number is its length, then its big-endian bytes. The layout exists only in memory: the log and snapshots have fields.</remarks>
internal readonly struct FieldTree(Value hash)
{
    private const byte Link = 0xFF;
    private const int HashEnd = 1 + sizeof(uint);

    /// <summary>Empty if the hash is, so that a tree can be built from it.</summary>
    public RecordSequence Records { get; } = new(hash);

    public int Count => Records.Count / 2;

    public static FieldTree Empty => new(new Value(DataType.Hash, default));

    /// <param name="index">In insertion order.</param>
    public Field this[int index] => FieldOf(Records[index]);

    public IEnumerable<Field> InOrder() => Records.Range(0, Count).Select(FieldOf);

    /// <inheritdoc cref="HashType.ForEach"/>
    public void ForEach<TState>(TState state, Action<TState, ReadOnlySpan<byte>> visit) =>
        Records.ForEach(0, Count, reverse: false, state, (given, record) => visit(given, PackedField(record)));

    public Field? Find(Bytes name) => Locate(name, out _, out _) is { } record ? FieldOf(record) : null;

    /// <summary>Of several fields with one name, the first decides the position and the last the content.</summary>
    public Value Set(ReadOnlySpan<Field> fields, PageSpace? space)
    {
        var (edit, next) = (new RecordEdit(Records), -1L);
        foreach (var field in fields.Length == 1 ? fields : Distinct(fields))
        {
            if (Locate(field.Name, out var link, out var index) is { } old)
            {
                edit.Remove(index);
                edit.Add(RecordOf(NumberOf(old), field), index);
                continue;
            }

            next =
                next >= 0 ? next + 1
                : Count == 0 ? 0
                : NumberOf(Records[Count - 1]) + 1;
            var record = RecordOf(next, field);
            edit.Add(record, Count);
            edit.Add(LinkTo(record, field.Name), link);
        }

        return Apply(edit, space);
    }

    public Value Remove(ReadOnlySpan<Bytes> names, PageSpace? space)
    {
        var edit = new RecordEdit(Records);
        foreach (var name in names)
        {
            if (Locate(name, out var link, out var index) is null)
                continue;
            edit.Remove(index);
            edit.Remove(link);
        }

        return Apply(edit, space);
    }

    /// <param name="numbered">Packed fields, each followed by its number, in any order.</param>
    /// <exception cref="InvalidDataException">A name or a number repeats.</exception>
    public Value Load(ReadOnlySpan<Bytes> numbered, PageSpace? space)
    {
        var (edit, names, numbers) = (new RecordEdit(Records), new HashSet<Bytes>(), new HashSet<long>());
        foreach (var packed in numbered)
        {
            var reader = new PackedReader(packed.Memory);
            var (field, number) = (Field.Read(ref reader), reader.ReadNumber());
            var record = RecordOf(number, field);
            if (
                number is < 0 or > long.MaxValue / 2
                || !names.Add(field.Name)
                || !numbers.Add(number)
                || Records.Find(record.Span[..(1 + record.Span[0])], out var index) is not null
                || Locate(field.Name, out _, out _) is not null
            )
                throw new InvalidDataException("a hash has a field twice");
            edit.Add(record, index);
            edit.Add(LinkTo(record, field.Name));
        }

        return Apply(edit, space);
    }

    /// <summary>The arguments of the calls of <see cref="Load"/> that build this hash.</summary>
    public IEnumerable<Bytes[]> Slices(int sliceBytes)
    {
        var (slice, bytes) = (new List<Bytes>(), 0);
        foreach (var record in Records.Range(0, Count))
        {
            if (bytes >= sliceBytes)
            {
                yield return [.. slice];
                (slice, bytes) = ([], 0);
            }

            slice.Add(Numbered(record));
            bytes += slice[^1].Length;
        }

        yield return [.. slice];
    }

    /// <summary>A page in the order of the names' hashes. Fields with equal hashes share a page.</summary>
    /// <returns>The cursor of the next page; 0 after the last one.</returns>
    public uint Scan(uint cursor, int count, List<Field> page)
    {
        Span<byte> from = [Link, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(from[1..], cursor);
        foreach (var link in Records.Range(Records.LowerBound(from), Records.Count))
        {
            var next = BinaryPrimitives.ReadUInt32BigEndian(link.Span[1..]);
            if (page.Count >= count && next != cursor)
                return next;
            cursor = next;
            page.Add(FieldOf(Follow(link, out _)));
        }

        return 0;
    }

    private static Field[] Distinct(ReadOnlySpan<Field> fields)
    {
        var byName = new OrderedDictionary<Bytes, Field>(fields.Length);
        foreach (var field in fields)
            byName[field.Name] = field;
        return [.. byName.Values];
    }

    private static ReadOnlySpan<byte> PackedField(ReadOnlySpan<byte> record) => record[(1 + record[0])..];

    private static Field FieldOf(Bytes record)
    {
        var reader = new PackedReader(record.Memory[(1 + record.Span[0])..]);
        return Field.Read(ref reader);
    }

    private static long NumberOf(Bytes record)
    {
        var number = 0L;
        foreach (var digit in record.Span.Slice(1, record.Span[0]))
            number = (number << 8) | digit;
        return number;
    }

    private static Bytes RecordOf(long number, Field field)
    {
        var digits = (BitOperations.Log2((ulong)number) / 8) + 1;
        var record = new byte[1 + digits + field.Size];
        var writer = new PackedWriter(record);
        writer.Write((byte)digits);
        while (digits-- > 0)
            writer.Write((byte)(number >> (8 * digits)));
        field.WriteTo(ref writer);
        return new Bytes(record);
    }

    private static Bytes LinkTo(Bytes record, Bytes name)
    {
        byte[] link = [Link, 0, 0, 0, 0, .. record.Span[..(1 + record.Span[0])]];
        BinaryPrimitives.WriteUInt32BigEndian(link.AsSpan(1), Bytes.HashOf(name.Span));
        return new Bytes(link);
    }

    private static Bytes Numbered(Bytes record)
    {
        var field = PackedField(record.Span);
        var number = NumberOf(record);
        var numbered = new byte[field.Length + PackedWriter.SizeOf(number)];
        var writer = new PackedWriter(numbered);
        writer.Add(field);
        writer.Write(number);
        return new Bytes(numbered);
    }

    private Value Apply(RecordEdit edit, PageSpace? space) =>
        edit.IsEmpty ? hash : Splicer.Apply(hash, edit.Encode(), space, maxInlineBytes: 0);

    private Bytes Follow(Bytes link, out int index) =>
        Records.Find(link.Span[HashEnd..], out index) ?? throw new InvalidOperationException("A field is missing.");

    /// <param name="link">The index of the field's link. If there is no such field, that of a link to a higher number.</param>
    /// <param name="index">The index of the field's record.</param>
    private Bytes? Locate(Bytes name, out int link, out int index)
    {
        Span<byte> prefix = [Link, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(prefix[1..], Bytes.HashOf(name.Span));
        for (var found = Records.Find(prefix, out link); found is { } candidate && candidate.Span.StartsWith(prefix); )
        {
            var record = Follow(candidate, out index);
            if (FieldOf(record).Name == name)
                return record;
            found = ++link < Records.Count ? Records[link] : default(Bytes?);
        }

        index = 0;
        return null;
    }
}
