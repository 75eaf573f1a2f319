using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Failover.Core.Store.Streams;

/// <summary>The ID of a stream entry: milliseconds in the upper half, and a sequence number in the lower.</summary>
internal readonly record struct StreamId(UInt128 Value)
{
    public const int Size = 16;
    public const int MaxTextLength = 41;

    public static readonly StreamId Max = new(UInt128.MaxValue);

    public StreamId(ulong milliseconds, ulong sequence)
        : this(new UInt128(milliseconds, sequence)) { }

    public ulong Milliseconds => (ulong)(Value >> 64);
    public bool IsZero => Value == 0;

    /// <summary>Big-endian, so that records sort by ID.</summary>
    public byte[] Encoded
    {
        get
        {
            var bytes = new byte[Size];
            BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);
            return bytes;
        }
    }

    public static StreamId Decode(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    /// <param name="defaultSequence">Used if the text has no sequence number.</param>
    /// <returns>Null if it is malformed.</returns>
    public static StreamId? Parse(ReadOnlySpan<byte> text, ulong defaultSequence = 0)
    {
        var dash = text.IndexOf((byte)'-');
        return
            TryNumber(dash < 0 ? text : text[..dash], out var milliseconds)
            && (dash < 0 || TryNumber(text[(dash + 1)..], out defaultSequence))
            ? new StreamId(milliseconds, defaultSequence)
            : null;

        static bool TryNumber(ReadOnlySpan<byte> digits, out ulong number) =>
            ulong.TryParse(digits, NumberStyles.AllowLeadingSign | NumberStyles.AllowLeadingWhite, null, out number);
    }

    /// <returns>The part of the buffer that it has filled.</returns>
    public Span<byte> Format(Span<byte> buffer)
    {
        Utf8.TryWrite(buffer, CultureInfo.InvariantCulture, $"{Milliseconds}-{(ulong)Value}", out var length);
        return buffer[..length];
    }

    public override string ToString() => Encoding.ASCII.GetString(Format(stackalloc byte[MaxTextLength]));

    public static bool operator <(StreamId left, StreamId right) => left.Value < right.Value;

    public static bool operator >(StreamId left, StreamId right) => left.Value > right.Value;

    public static bool operator <=(StreamId left, StreamId right) => left.Value <= right.Value;

    public static bool operator >=(StreamId left, StreamId right) => left.Value >= right.Value;
}
