using System.Runtime.CompilerServices;

namespace Failover.Redis.Protocol;

/// <summary>Encodes an aggregate while it is read from the store, without an object for each element.</summary>
/// <remarks>The replies of one unit share its buffer, and stay valid until <see cref="Reset"/>.</remarks>
internal sealed class ReplyWriter
{
    private readonly PackedBuffer _buffer = new();
    private int _start;
    private long _maxLength;

    public bool IsResp3 { get; private set; }

    /// <summary>The reply has outgrown its limit, and the rest of it was dropped.</summary>
    public bool IsTooLarge { get; private set; }

    /// <param name="expectedBytes">An estimate, which saves growing the buffer in steps.</param>
    public void Begin(bool isResp3, long expectedBytes, long maxBytes)
    {
        (IsResp3, IsTooLarge, _start, _maxLength) = (isResp3, false, _buffer.Length, _buffer.Length + maxBytes);
        _buffer.GetSpan((int)Math.Min(expectedBytes, maxBytes));
    }

    /// <param name="kind">Its RESP3 type.</param>
    /// <param name="count">The number of elements. A map has two for each key.</param>
    public void Aggregate(char kind, int count) =>
        _buffer.Advance(Reply.AggregateHeader(_buffer.GetSpan(Reply.MaxFraming), kind, count, IsResp3));

    public void Bulk(scoped ReadOnlySpan<byte> text)
    {
        if (Fits(text.Length))
            _buffer.Advance(Reply.WriteBulk(_buffer.GetSpan(Reply.MaxFraming + text.Length), text));
    }

    public void Double(double number)
    {
        Span<byte> text = stackalloc byte[Doubles.MaxLength];
        text = text[..Doubles.Format(number, text)];
        if (!IsResp3)
        {
            Bulk(text);
        }
        else if (Fits(text.Length))
        {
            _buffer.Write((byte)',');
            _buffer.Add(text);
            _buffer.Add("\r\n"u8);
        }
    }

    public Bytes End() => new(_buffer.Written[_start..]);

    /// <summary>Drops the latest reply.</summary>
    public void Discard() => _buffer.Length = _start;

    public void Reset() => _buffer.Clear();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Fits(int length) => !(IsTooLarge |= _buffer.Length + (long)length > _maxLength);
}
