using System.Buffers.Binary;

namespace Failover.Core.Store.Strings;

/// <summary>Raw bytes.</summary>
internal sealed class StringType(byte tag) : DataType(tag, "string", KeyEvents.String)
{
    /// <summary>Arguments: an <see cref="Offset"/> and the bytes to write there. A gap is filled with zeros.</summary>
    public const byte Overwrite = 0;

    public static Bytes Offset(int offset)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, offset);
        return new Bytes(bytes);
    }

    /// <returns>Null if the value cannot be read as a string.</returns>
    public static Bytes? Read(in Value value) =>
        value.Type == String ? value.Bytes
        : value.Type == Json
            ? new Bytes(
                JsonBytes.FromJson(
                    value.Bytes.Span is [(byte)'"', ..] ? JsonSurrogates.Repair(value.Bytes) : value.Bytes
                )
            )
        : default(Bytes?);

    public override Value Edit(in Value before, byte operation, ReadOnlySpan<Bytes> arguments)
    {
        if (operation != Overwrite || arguments is not [{ Length: sizeof(int) } offset, var part])
            return base.Edit(before, operation, arguments);
        var at = BinaryPrimitives.ReadInt32LittleEndian(offset.Span);
        var text = Read(before).GetValueOrDefault();
        var result = new byte[Math.Max(text.Length, at + part.Length)];
        text.Span.CopyTo(result);
        part.Span.CopyTo(result.AsSpan(at));
        return new Value(this, new Bytes(result));
    }

    public override Bytes ToJson(in Value value) => JsonBytes.ToJson(value.Bytes.Span);

    public override Effect? FromJson(Bytes key, Bytes json) =>
        new(EffectKind.Replace, key, 0, new Bytes(JsonBytes.FromJson(json)), Tag);
}
