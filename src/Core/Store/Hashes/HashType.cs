using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Failover.Core.Store.Hashes;

/// <summary>Fields in insertion order. A small hash is a sequence of packed fields, a large one a <see cref="FieldTrie"/>.</summary>
internal sealed class HashType(byte tag) : DataType(tag, "hash", KeyEvents.Hash)
{
    /// <summary>Arguments: alternating names and values.</summary>
    public const byte Set = 0;

    /// <summary>Arguments: names.</summary>
    public const byte Remove = 1;

    /// <summary>Arguments: records of a <see cref="FieldTrie"/>.</summary>
    public const byte Load = 2;

    /// <summary>Argument: a sequence of packed fields.</summary>
    public const byte Merge = 3;

    private const int MaxPackedBytes = 1024;

    /// <summary>Reads a value as a hash. An absent value is an empty hash, and a JSON object is converted.</summary>
    /// <returns>Null for any other value.</returns>
    public static Value? Read(in Value value) =>
        value.Type == Hash ? value
        : !value.Exists ? new Value(Hash, default)
        : value.Type == Json && value.Bytes.Span is [(byte)'{', ..] && !JsonBytes.IsBinary(value.Bytes)
            ? Parse(value.Bytes)
        : null;

    public static int Count(in Value hash)
    {
        if (hash.Collection is FieldTrie trie)
            return trie.Count;
        var count = 0;
        for (var reader = new PackedReader(hash.Bytes.Memory); !reader.IsAtEnd; count++)
            Field.Read(ref reader);
        return count;
    }

    public static Field? Find(in Value hash, Bytes name) =>
        hash.Collection is FieldTrie trie ? trie.Find(name) : Locate(hash.Bytes, name, out _, out _);

    public static IEnumerable<Field> Fields(in Value hash)
    {
        if (hash.Collection is FieldTrie trie)
            return trie.InOrder();
        var fields = new List<Field>();
        for (var reader = new PackedReader(hash.Bytes.Memory); !reader.IsAtEnd; )
            fields.Add(Field.Read(ref reader));
        return fields;
    }

    public override Value Edit(in Value before, byte operation, ReadOnlySpan<Bytes> arguments)
    {
        var hash = Read(before) ?? throw new InvalidDataException("hash edit applied to a value of another type");
        hash = hash with { Collection = (hash.Collection as FieldTrie)?.Fork() };
        switch (operation)
        {
            case Set when arguments.Length % 2 == 0:
                for (var i = 0; i < arguments.Length; i += 2)
                    hash = With(hash, arguments[i], new Field(arguments[i], arguments[i + 1]), ownsBytes: i > 0);
                break;
            case Remove:
                foreach (var name in arguments)
                    hash = With(hash, name, null);
                break;
            case Merge when arguments is [var packed]:
                foreach (var field in Fields(new Value(this, packed)))
                    hash = With(hash, field.Name, field);
                break;
            case Load:
                var trie = hash.Collection as FieldTrie ?? new FieldTrie();
                foreach (var record in arguments)
                    trie.Load(record);
                return new Value(this, default, trie);
            default:
                return base.Edit(before, operation, arguments);
        }

        return hash.Size == 0 ? default : hash;
    }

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
            var hash = new Value(Hash, default);
            using var document = JsonDocument.Parse(json.Memory);
            foreach (var member in document.RootElement.EnumerateObject())
            {
                var name = new Bytes(member.Name);
                var text = new Bytes(JsonMarshal.GetRawUtf8Value(member.Value).ToArray());
                var raw = JsonBytes.FromJson(text);
                hash = With(
                    hash,
                    name,
                    JsonBytes.ToJson(raw) == text
                        ? new Field(name, new Bytes(raw))
                        : new Field(name, text, IsJson: true)
                );
            }

            return hash;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The actor client does not validate what it stores.
            return null;
        }
    }

    /// <param name="hash">If it has a trie, the caller owns it.</param>
    /// <param name="field">Null removes it.</param>
    /// <param name="ownsBytes">The packed fields are the result of an earlier call, and nothing else refers to them.</param>
    private static Value With(Value hash, Bytes name, Field? field, bool ownsBytes = false)
    {
        if (hash.Collection is not FieldTrie trie)
        {
            Locate(hash.Bytes, name, out var start, out var end);
            var length = hash.Bytes.Length - (end - start) + (field?.Size ?? 0);
            if (ownsBytes && length == hash.Bytes.Length)
            {
                var writer = new PackedWriter(MemoryMarshal.AsMemory(hash.Bytes.Memory).Span[start..]);
                field?.WriteTo(ref writer);
                return hash;
            }

            if (length <= MaxPackedBytes)
            {
                var packed = new byte[length];
                var writer = new PackedWriter(packed);
                writer.Add(hash.Bytes.Span[..start]);
                field?.WriteTo(ref writer);
                writer.Add(hash.Bytes.Span[end..]);
                return new Value(Hash, new Bytes(packed));
            }

            trie = new FieldTrie();
            foreach (var other in Fields(hash))
                trie.Set(other);
        }

        if (field is { } set)
            trie.Set(set);
        else
            trie.Remove(name);
        return new Value(Hash, default, trie);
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
