using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Failover.Node.Redis;

/// <summary>An answer. It is spelled as it is written, for the two versions of the protocol differ.</summary>
internal sealed class Reply
{
    public static readonly Reply Ok = Simple("OK");

    /// <summary>No value.</summary>
    public static readonly Reply Null = new('$');

    /// <summary>No list.</summary>
    public static readonly Reply NullArray = new('*');

    private Reply(char kind, byte[]? text = null, IReadOnlyCollection<Reply>? items = null) =>
        (Kind, Text, Items) = (kind, text, items);

    /// <summary>As the protocol marks it, such as <c>$</c> for a string.</summary>
    public char Kind { get; }

    /// <summary>Of a list: null.</summary>
    public byte[]? Text { get; }

    /// <summary>Of a list.</summary>
    public IReadOnlyCollection<Reply>? Items { get; }

    public bool IsError => Kind == '-';

    /// <summary>What gives the answer once the transaction is through that it was asked in.</summary>
    public Func<Task<Reply>>? Later { get; private init; }

    public static Reply Simple(string text) => new('+', OneLine(text));

    /// <param name="text">Its first word says the kind of error to programs.</param>
    public static Reply Error(string text) => new('-', OneLine(text));

    public static Reply Late(Func<Task<Reply>> answer) => new('\0', items: []) { Later = answer };

    public static Reply Integer(long number) =>
        new(':', Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture)));

    public static Reply Bulk(string text) => Bulk(Encoding.UTF8.GetBytes(text));

    public static Reply Bulk(byte[]? bytes) => bytes is null ? Null : new('$', bytes);

    /// <summary>Text that is shown to a person as it is.</summary>
    public static Reply Verbatim(string text) => new('=', Encoding.UTF8.GetBytes(text));

    public static Reply Array(params IReadOnlyCollection<Reply> items) => new('*', items: items);

    /// <param name="items">Keys and values in turn.</param>
    public static Reply Map(params IReadOnlyCollection<Reply> items) => new('%', items: items);

    /// <summary>A message that is no answer to a request.</summary>
    public static Reply Push(params IReadOnlyCollection<Reply> items) => new('>', items: items);

    /// <summary>Several answers to one request.</summary>
    public static Reply Several(IReadOnlyCollection<Reply> items) => new('\0', items: items);

    public void WriteTo(IBufferWriter<byte> output, bool isResp3)
    {
        switch (Kind, Text, Items)
        {
            case (_, null, null):
                output.Write(
                    isResp3 ? "_\r\n"u8
                    : this == Null ? "$-1\r\n"u8
                    : "*-1\r\n"u8
                );
                return;
            case ('=', { } text, _) when isResp3:
                Begin(output, '=', "txt:".Length + text.Length);
                output.Write([.. "txt:"u8, .. text, .. "\r\n"u8]);
                return;
            case ('$' or '=', { } text, _):
                Begin(output, '$', text.Length);
                output.Write(text);
                output.Write("\r\n"u8);
                return;
            case (_, { } text, _):
                output.Write([(byte)Kind]);
                output.Write(text);
                output.Write("\r\n"u8);
                return;
            case ('%', _, { } items) when isResp3:
                Begin(output, '%', items.Count / 2);
                break;
            case (not '\0', _, { } items):
                Begin(output, isResp3 ? Kind : '*', items.Count);
                break;
        }

        foreach (var item in Items!)
            item.WriteTo(output, isResp3);
    }

    /// <summary>A client would take a second line for the answer to its next request.</summary>
    private static byte[] OneLine(string text) => Encoding.UTF8.GetBytes(text.Replace('\r', ' ').Replace('\n', ' '));

    private static void Begin(IBufferWriter<byte> output, char kind, int count)
    {
        Utf8.TryWrite(output.GetSpan(16), CultureInfo.InvariantCulture, $"{kind}{count}\r\n", out var written);
        output.Advance(written);
    }
}

/// <summary>Ends a command with an error.</summary>
/// <param name="text">As Redis words it.</param>
internal sealed class ErrorReplyException(string text) : Exception(text);
