using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Records;

/// <summary>A type whose value is a <see cref="RecordSequence"/>. It defines only its records and their JSON.</summary>
internal abstract class RecordType(byte tag, string name, KeyEvents events) : DataType(tag, name, events)
{
    /// <summary>Argument: see <see cref="Splicer"/>.</summary>
    public const byte Splice = 0;

    /// <summary>Arguments: records from <see cref="Parse"/>.</summary>
    public const byte Import = 1;

    public sealed override Value Edit(
        in Value before,
        byte operation,
        ReadOnlySpan<Bytes> arguments,
        PageSpace? space = null
    )
    {
        if (before.Exists && before.Type != this)
            throw new InvalidDataException($"{Name} edit applied to a value of another type");
        if (operation == Splice && arguments is [var splices])
            return Apply(before, splices, space);
        if (operation != Import)
            return base.Edit(before, operation, arguments, space);
        var edit = new RecordEdit(new RecordSequence(before));
        Merge(edit, arguments.ToArray());
        return Edit(before, Splice, [edit.Encode()], space);
    }

    public sealed override IEnumerable<(byte Operation, Bytes[] Arguments)> Rebuild(Value value) =>
        new RecordSequence(value).Slices(SliceBytes).Select(splice => (Splice, new[] { splice }));

    public sealed override Bytes ToJson(in Value value)
    {
        var records = new RecordSequence(value);
        return Render(records, Exported(records));
    }

    public sealed override IEnumerable<Bytes> ToJsonParts(Value value, int partBytes)
    {
        var (records, part, bytes) = (new RecordSequence(value), new List<Bytes>(), 0);
        foreach (var record in Exported(records))
        {
            if (bytes > 0 && bytes + record.Length > partBytes)
            {
                yield return Render(records, part);
                (part, bytes) = ([], 0);
            }

            part.Add(record);
            bytes += record.Length + 1;
        }

        yield return Render(records, part);
    }

    public override IEnumerable<Bytes> ToJsonPieces(Value value) =>
        Concatenate(ToJsonParts(value, PieceBytes), "[".Length);

    public sealed override Effect? FromJson(Bytes key, Bytes json)
    {
        try
        {
            using var document = JsonDocument.Parse(json.Memory);
            return Parse(document.RootElement).ToArray() is [_, ..] records
                ? new(EffectKind.Edit, key, Import, Type: Tag, Arguments: records)
                : null;
        }
        catch (Exception malformed)
            when (malformed is JsonException or InvalidOperationException or FormatException or KeyNotFoundException)
        {
            return null;
        }
    }

    protected static void WriteBytes(Utf8JsonWriter json, Bytes bytes, string? name = null)
    {
        if (name is not null)
            json.WritePropertyName(name);
        json.WriteRawValue(JsonBytes.ToJson(bytes.Span).Span, skipInputValidation: true);
    }

    protected static void WriteArray(Utf8JsonWriter json, IEnumerable<Bytes> elements)
    {
        json.WriteStartArray();
        foreach (var element in elements)
            WriteBytes(json, element);
        json.WriteEndArray();
    }

    protected static Bytes ReadBytes(JsonElement json) =>
        new(JsonBytes.FromJson(new Bytes(JsonMarshal.GetRawUtf8Value(json).ToArray())));

    /// <inheritdoc cref="Splicer.Apply"/>
    protected virtual Value Apply(in Value before, Bytes splices, PageSpace? space) =>
        Splicer.Apply(before with { Type = this }, splices, space, RecordTree.MaxLeafBytes);

    /// <summary>The records that JSON shows. The others can be derived from them.</summary>
    protected virtual IEnumerable<Bytes> Exported(RecordSequence records) => records.All;

    /// <param name="part">Consecutive records from <see cref="Exported"/>.</param>
    protected abstract void Write(Utf8JsonWriter json, RecordSequence whole, IEnumerable<Bytes> part);

    /// <summary>Reverses <see cref="Write"/>. A malformed document throws as <see cref="JsonElement"/> does.</summary>
    protected abstract IEnumerable<Bytes> Parse(JsonElement json);

    /// <summary>Adds parsed records. A file may have been edited, so they can repeat or be out of order.</summary>
    protected abstract void Merge(RecordEdit edit, Bytes[] records);

    private Bytes Render(RecordSequence whole, IEnumerable<Bytes> part)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
            Write(json, whole, part);
        return new Bytes(buffer.WrittenMemory);
    }
}
