using System.Buffers.Binary;
using Failover.Core.Store.Pages;
using Failover.Core.Store.Trees;

namespace Failover.Core.Store.Strings;

/// <summary>Raw bytes.</summary>
internal sealed class StringType(byte tag) : DataType(tag, "string", KeyEvents.String)
{
    /// <summary>Arguments: an <see cref="Offset"/> and the bytes to write there. A gap is filled with zeros.</summary>
    public const byte Overwrite = 0;

    public override bool IsText => true;

    public static Bytes Offset(int offset)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, offset);
        return new Bytes(bytes);
    }

    /// <summary>Reads a value as a string. A JSON document is converted.</summary>
    /// <returns>The default for any other value.</returns>
    public static Value Read(in Value value) =>
        value.Type == String ? value
        : value.Type == Json ? FromDocument(value.Text)
        : default;

    public override Value Edit(in Value before, byte operation, ReadOnlySpan<Bytes> arguments, PageSpace? space = null)
    {
        if (operation != Overwrite || arguments is not [{ Length: sizeof(int) } offset, var part])
            return base.Edit(before, operation, arguments, space);
        var at = BinaryPrimitives.ReadInt32LittleEndian(offset.Span);
        var text = Read(before) with { Type = this };
        var (length, splice) = ((int)text.Size, new PackedBuffer());
        if (at > length)
        {
            var padded = new byte[checked(at - length + part.Length)];
            part.Span.CopyTo(padded.AsSpan(at - length));
            (at, part) = (length, new Bytes(padded));
        }

        Splicer.Write(splice, at, Math.Min(part.Length, length - at), part);
        return Splicer.Apply(text, new Bytes(splice.Written), space, ItemHeap.MaxInlineBytes) with { Type = this };
    }

    public override Bytes ToJson(in Value value) => JsonBytes.ToJson(value.Text.Span);

    public override Effect? FromJson(Bytes key, Bytes json) =>
        new(EffectKind.Replace, key, 0, new Bytes(JsonBytes.FromJson(json)), Tag);

    private static Value FromDocument(Bytes json) =>
        new(String, new Bytes(JsonBytes.FromJson(json.Span is [(byte)'"', ..] ? JsonSurrogates.Repair(json) : json)));
}
