using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Failover.Core.Store.Pages;

namespace Failover.Core.Store.Hashes;

/// <summary>Fields in insertion order. A small hash is a sequence of packed fields, a large one a <see cref="FieldTree"/>.</summary>
internal sealed class HashType(byte tag) : DataType(tag, "hash", KeyEvents.Hash)
{
    /// <summary>Arguments: alternating names and values.</summary>
    public const byte Set = 0;

    /// <summary>Arguments: names.</summary>
    public const byte Remove = 1;

    /// <summary>Arguments: packed fields, each followed by a number that gives its place in the insertion order.</summary>
    public const byte Load = 2;

    /// <summary>Argument: a sequence of packed fields.</summary>
    public const byte Merge = 3;

    private const int MaxPackedBytes = 1024;

    /// <summary>Reads a value as a hash. An absent value is an empty hash, and a JSON object is converted.</summary>
    /// <returns>Null for any other value.</returns>
    public static Value? Read(in Value value) =>
        value.Type == Hash ? value
        : !value.Exists ? new Value(Hash, default)
        : value.Type == Json && value.Text is { Span: [(byte)'{', ..] } json && !JsonBytes.IsBinary(json) ? Parse(json)
        : null;

    public static int Count(in Value hash)
    {
        if (hash.Tree is not null)
            return new FieldTree(hash).Count;
        var count = 0;
        var fields = hash.Bytes.Span;
        for (var at = 0; at < fields.Length; at = Field.End(fields, at))
            count++;
        return count;
    }

    /// <summary>Reads the packed fields in place, in insertion order. Each is valid only during its call.</summary>
    public static void ForEach<TState>(in Value hash, TState state, Action<TState, ReadOnlySpan<byte>> visit)
    {
        if (hash.Tree is not null)
            new FieldTree(hash).ForEach(state, visit);
        var fields = hash.Bytes.Span;
        for (var at = 0; at < fields.Length; at = Field.End(fields, at))
            visit(state, fields[at..]);
    }

    public static Field? Find(in Value hash, Bytes name) =>
        hash.Tree is not null ? new FieldTree(hash).Find(name) : Locate(hash.Bytes, name, out _, out _);

    public static IEnumerable<Field> Fields(in Value hash)
    {
        if (hash.Tree is not null)
            return new FieldTree(hash).InOrder();
        var fields = new List<Field>();
        for (var reader = new PackedReader(hash.Bytes.Memory); !reader.IsAtEnd; )
            fields.Add(Field.Read(ref reader));
        return fields;
    }

    public override Value Edit(in Value before, byte operation, ReadOnlySpan<Bytes> arguments, PageSpace? space = null)
    {
        var hash = Read(before) ?? throw new InvalidDataException("hash edit applied to a value of another type");
        hash = operation switch
        {
            Set when arguments.Length % 2 == 0 => With(hash, Pairs(arguments), space),
            Remove => Without(hash, arguments, space),
            Merge when arguments is [var packed] => With(hash, [.. Fields(new Value(this, packed))], space),
            Load => (hash.Tree is null ? FieldTree.Empty : new FieldTree(hash)).Load(arguments, space),
            _ => base.Edit(before, operation, arguments, space),
        };
        return hash.Size == 0 ? default : hash;
    }

    public override IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild(Value value) =>
        new FieldTree(value).Slices(SliceBytes).Select(fields => (Load, fields));

    public override Bytes ToJson(in Value value) => ToJson(Fields(value));

    public override IEnumerable<Bytes> ToJsonParts(Value value, int partBytes)
    {
        var (part, bytes) = (new List<Field>(), 0);
        foreach (var field in Fields(value))
        {
            if (bytes > 0 && bytes + field.Size > partBytes)
            {
                yield return ToJson(part);
                (part, bytes) = ([], 0);
            }
            part.Add(field);
            bytes += field.Size;
        }
        yield return ToJson(part);
    }

    public override IEnumerable<Bytes> ToJsonPieces(Value value) =>
        Concatenate(ToJsonParts(value, PieceBytes), JsonValues.HashPrefix.Length);

    public override Effect? FromJson(Bytes key, Bytes json)
    {
        if (Parse(json) is not { Size: > 0 } hash)
            return null;
        var fields = Fields(hash).ToList();
        var packed = new byte[fields.Sum(field => field.Size)];
        var writer = new PackedWriter(packed);
        foreach (var field in fields)
            field.WriteTo(ref writer);
        return new(EffectKind.Edit, key, Merge, Type: Tag, Arguments: [new Bytes(packed)]);
    }

    private static Bytes ToJson(IEnumerable<Field> fields)
    {
        var json = new ArrayBufferWriter<byte>();
        json.Write(JsonValues.HashPrefix);
        foreach (var field in fields)
        {
            if (json.WrittenCount > JsonValues.HashPrefix.Length)
                json.Write(","u8);
            json.Write(
                JsonBytes
                    .ToJson(field.Name.IsText ? field.Name.Span : Encoding.UTF8.GetBytes(field.Name.ToString()))
                    .Span
            );
            json.Write(":"u8);
            json.Write((field.IsJson ? field.Content : JsonBytes.ToJson(field.Content.Span)).Span);
        }

        json.Write("}"u8);
        return new Bytes(json.WrittenMemory);
    }

    private static Value? Parse(Bytes json)
    {
        try
        {
            List<Field> fields = [];
            using var document = JsonDocument.Parse(json.Memory);
            foreach (var member in document.RootElement.EnumerateObject())
            {
                var name = new Bytes(member.Name);
                var text = new Bytes(JsonMarshal.GetRawUtf8Value(member.Value).ToArray());
                var raw = JsonBytes.FromJson(text);
                fields.Add(
                    JsonBytes.ToJson(raw) == text
                        ? new Field(name, new Bytes(raw))
                        : new Field(name, text, IsJson: true)
                );
            }

            return With(new Value(Hash, default), CollectionsMarshal.AsSpan(fields), space: null);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The actor client does not validate what it stores.
            return null;
        }
    }

    private static Field[] Pairs(ReadOnlySpan<Bytes> arguments)
    {
        var fields = new Field[arguments.Length / 2];
        for (var i = 0; i < fields.Length; i++)
            fields[i] = new Field(arguments[2 * i], arguments[(2 * i) + 1]);
        return fields;
    }

    private static Value With(Value hash, ReadOnlySpan<Field> fields, PageSpace? space)
    {
        if (hash.Tree is not null)
            return new FieldTree(hash).Set(fields, space);
        for (var i = 0; i < fields.Length; i++)
        {
            if (Repack(hash.Bytes, fields[i].Name, fields[i], ownsBytes: i > 0) is not { } packed)
                return FieldTree.Empty.Set([.. Fields(hash), .. fields[i..]], space);
            hash = new Value(Hash, packed);
        }

        return hash;
    }

    private static Value Without(Value hash, ReadOnlySpan<Bytes> names, PageSpace? space)
    {
        if (hash.Tree is not null)
            return new FieldTree(hash).Remove(names, space);
        foreach (var name in names)
            hash = new Value(Hash, Repack(hash.Bytes, name, field: null, ownsBytes: false) ?? hash.Bytes);
        return hash;
    }

    /// <param name="field">Null removes it.</param>
    /// <param name="ownsBytes">The packed fields are the result of an earlier call, and nothing else refers to them.</param>
    /// <returns>Null if the hash would grow too large to stay packed.</returns>
    private static Bytes? Repack(Bytes fields, Bytes name, Field? field, bool ownsBytes)
    {
        Locate(fields, name, out var start, out var end);
        var length = fields.Length - (end - start) + (field?.Size ?? 0);
        if (ownsBytes && length == fields.Length)
        {
            var inPlace = new PackedWriter(MemoryMarshal.AsMemory(fields.Memory).Span[start..]);
            field?.WriteTo(ref inPlace);
            return fields;
        }

        if (length > MaxPackedBytes && field is not null)
            return default(Bytes?);
        var packed = new byte[length];
        var writer = new PackedWriter(packed);
        writer.Add(fields.Span[..start]);
        field?.WriteTo(ref writer);
        writer.Add(fields.Span[end..]);
        return new Bytes(packed);
    }

    /// <summary>The range of a packed field; an empty one at the end if it is missing.</summary>
    private static Field? Locate(Bytes packed, Bytes name, out int start, out int end)
    {
        var reader = new PackedReader(packed.Memory);
        for (start = end = 0; !reader.IsAtEnd; start = end)
        {
            var field = Field.Read(ref reader);
            end = reader.At;
            if (field.Name == name)
                return field;
        }

        return null;
    }
}
