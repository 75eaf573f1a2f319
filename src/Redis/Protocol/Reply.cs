using Failover.Core.Store.Trees;

namespace Failover.Redis.Protocol;

/// <summary>A reply, before it is encoded as RESP2 or RESP3. It refers to stored values without copying them.</summary>
internal sealed class Reply
{
    /// <summary>A type byte, a 64-bit number and two line ends.</summary>
    public const int MaxFraming = 32;

    public static readonly Reply Ok = Simple("OK");
    public static readonly Reply Null = new('$') { IsNull = true };
    public static readonly Reply NullArray = new('*') { IsNull = true };

    private static readonly Reply Zero = new(':');
    private static readonly Reply One = new(':') { Number = 1 };

    /// <summary>Replaces <see cref="Text"/> in a large bulk string.</summary>
    private RecordTree? Chunks { get; init; }

    private Reply(char kind, Bytes text = default, IReadOnlyCollection<Reply>? items = null) =>
        (Kind, Text, Items) = (kind, text, items);

    /// <summary>The RESP type byte, such as <c>$</c> for a bulk string.</summary>
    public char Kind { get; }

    public Bytes Text { get; }
    public long Number { get; private init; }

    /// <summary>Null unless this is an aggregate.</summary>
    public IReadOnlyCollection<Reply>? Items { get; }

    public bool IsNull { get; private init; }
    public bool IsError => Kind == '-';

    /// <summary>An upper bound of the encoded length.</summary>
    public long Size => MaxFraming + Text.Length + (Chunks?.Count ?? 0) + (Items?.Sum(item => item.Size) ?? 0);

    public static Reply Simple(string text) => new('+', OneLine(text));

    /// <param name="text">Its first word is the error code.</param>
    public static Reply Error(string text) => new('-', OneLine(text));

    public static Reply Integer(long number) =>
        number switch
        {
            0 => Zero,
            1 => One,
            _ => new(':') { Number = number },
        };

    public static Reply Flag(bool value) => value ? One : Zero;

    public static Reply Bulk(string text) => Bulk(Encoding.UTF8.GetBytes(text));

    public static Reply Bulk(byte[] bytes) => new('$', new Bytes(bytes));

    public static Reply Bulk(Bytes bytes) => new('$', bytes);

    /// <summary>A bulk string that is copied straight from its pages when it is encoded. A script cannot read it.</summary>
    public static Reply Bulk(RecordTree chunks) => new('$') { Chunks = chunks };

    public static Reply BulkOrNull(Bytes? bytes) => bytes is { } text ? new('$', text) : Null;

    /// <summary>A bulk string in RESP2.</summary>
    public static Reply Double(double number) => new(',', Doubles.Format(number));

    public static Reply DoubleOrNull(double? number) => number is { } known ? Double(known) : Null;

    /// <summary>Text that a client displays without quoting.</summary>
    public static Reply Verbatim(string text) => new('=', new Bytes(Encoding.UTF8.GetBytes(text)));

    public static Reply Verbatim(Bytes text) => new('=', text);

    public static Reply BigNumber(string digits) => new('(', OneLine(digits));

    public static Reply Array(params IReadOnlyCollection<Reply> items) => new('*', items: items);

    /// <param name="items">Alternating keys and values.</param>
    public static Reply Map(params IReadOnlyCollection<Reply> items) => new('%', items: items);

    public static Reply Set(IReadOnlyCollection<Reply> items) => new('~', items: items);

    /// <summary>An out-of-band message.</summary>
    public static Reply Push(params IReadOnlyCollection<Reply> items) => new('>', items: items);

    /// <summary>A <see cref="Push"/> of bulk strings, encoded for RESP2. RESP3 differs only in the first byte.</summary>
    public static ReadOnlyMemory<byte> PushOf(params ReadOnlySpan<Bytes> items)
    {
        var size = MaxFraming;
        foreach (var item in items)
            size += MaxFraming + item.Length;
        var encoded = GC.AllocateUninitializedArray<byte>(size);
        var length = AggregateHeader(encoded, '>', items.Length, isResp3: false);
        foreach (var item in items)
            length += WriteBulk(encoded.AsSpan(length), item.Span);
        return encoded.AsMemory(0, length);
    }

    /// <summary>Several replies to one request.</summary>
    public static Reply Several(IReadOnlyCollection<Reply> items) => new('\0', items: items);

    /// <summary>An array of bulk strings, encoded at once: an object per element would survive garbage collections.</summary>
    public static Reply Strings(IReadOnlyCollection<Bytes> items)
    {
        var buffer = new PackedBuffer();
        buffer.Advance(Header(buffer.GetSpan(MaxFraming), '*', items.Count));
        foreach (var item in items)
            Bulk(item).WriteTo(buffer, isResp3: false);
        return Encoded(new Bytes(buffer.Written));
    }

    /// <summary>A reply that the primary has already encoded.</summary>
    public static Reply Encoded(Bytes resp) => new('\0', resp);

    public void WriteTo(IBufferWriter<byte> output, bool isResp3)
    {
        if (Chunks is { } chunks)
        {
            output.Advance(Header(output.GetSpan(MaxFraming + chunks.Count), Kind, chunks.Count));
            chunks.WriteTo(output, 0, chunks.Count);
            output.Write("\r\n"u8);
            return;
        }

        if (Items is null)
        {
            output.Advance(WriteScalar(output.GetSpan(MaxFraming + Text.Length), isResp3));
            return;
        }

        if (Kind != '\0')
            output.Advance(AggregateHeader(output.GetSpan(MaxFraming), Kind, Items.Count, isResp3));
        foreach (var item in Items)
            item.WriteTo(output, isResp3);
    }

    /// <returns>The length that it has written.</returns>
    public static int AggregateHeader(Span<byte> to, char kind, int count, bool isResp3) =>
        Header(to, isResp3 ? kind : '*', isResp3 && kind == '%' ? count / 2 : count);

    /// <inheritdoc cref="AggregateHeader"/>
    public static int WriteBulk(Span<byte> to, ReadOnlySpan<byte> text) =>
        EndLine(to, Copy(text, to, Header(to, '$', text.Length)));

    private int WriteScalar(Span<byte> to, bool isResp3)
    {
        if (IsNull)
            return isResp3 ? Copy("_\r\n"u8, to, 0) : Header(to, Kind, -1);
        var length = 1;
        switch (Kind)
        {
            case ':':
                return Header(to, Kind, Number);
            case '\0':
                return Copy(Text.Span, to, 0);
            case '=' when isResp3:
                length = Copy("txt:"u8, to, Header(to, Kind, "txt:".Length + Text.Length));
                break;
            case ',' or '(' when !isResp3:
            case '$' or '=':
                return WriteBulk(to, Text.Span);
            default:
                to[0] = (byte)Kind;
                break;
        }

        return EndLine(to, Copy(Text.Span, to, length));
    }

    private static int Header(Span<byte> to, char kind, long number)
    {
        to[0] = (byte)kind;
        // Most lengths have one or two digits.
        if ((ulong)number < 100)
        {
            var (tens, ones) = Math.DivRem((uint)number, 10u);
            var last = tens == 0 ? 1 : 2;
            (to[1], to[last]) = ((byte)('0' + tens), (byte)('0' + ones));
            return EndLine(to, last + 1);
        }

        number.TryFormat(to[1..], out var digits, default, CultureInfo.InvariantCulture);
        return EndLine(to, 1 + digits);
    }

    private static int EndLine(Span<byte> to, int at)
    {
        (to[at], to[at + 1]) = ((byte)'\r', (byte)'\n');
        return at + 2;
    }

    private static int Copy(ReadOnlySpan<byte> bytes, Span<byte> to, int at)
    {
        bytes.CopyTo(to[at..]);
        return at + bytes.Length;
    }

    /// <summary>A client would read a second line as the reply to its next request.</summary>
    private static Bytes OneLine(string text) =>
        new(Encoding.UTF8.GetBytes(text.Replace('\r', ' ').Replace('\n', ' ')));
}

/// <summary>Fails a command.</summary>
/// <param name="text">The error reply, in Redis' words.</param>
internal sealed class ErrorReplyException(string text) : Exception(text);
