namespace Failover.Redis.Protocol;

/// <summary>Takes apart replies that <see cref="Reply"/> has encoded at a primary.</summary>
internal static class EncodedReplies
{
    /// <returns>The content of a string or an integer; null for a null reply.</returns>
    /// <exception cref="ErrorReplyException">It is an error.</exception>
    public static Bytes? Scalar(Bytes reply) =>
        OrThrow(reply).Span switch
        {
            [(byte)'$', (byte)'-', ..] or [(byte)'_', ..] => default(Bytes?),
            [(byte)'$', ..] => new Bytes(reply.Memory[(reply.Span.IndexOf((byte)'\n') + 1)..^2]),
            _ => new Bytes(reply.Memory[1..^2]),
        };

    /// <exception cref="ErrorReplyException">It is an error.</exception>
    public static Bytes OrThrow(Bytes reply) =>
        reply.Span is [(byte)'-', .. var error, _, _]
            ? throw new ErrorReplyException(Encoding.UTF8.GetString(error))
            : reply;

    /// <returns>Null unless it is an array.</returns>
    public static List<Reply>? Elements(Bytes reply)
    {
        if (reply.Span is not [(byte)'*', not (byte)'-', ..])
            return null;
        var elements = new List<Reply>();
        for (
            var rest = reply.Memory[(reply.Span.IndexOf((byte)'\n') + 1)..];
            !rest.IsEmpty;
            rest = rest[elements[^1].Text.Length..]
        )
            elements.Add(Reply.Encoded(new Bytes(rest[..LengthOf(rest.Span)])));
        return elements;
    }

    /// <summary>Decodes nested arrays of bulk strings, and advances past them. The strings are copied.</summary>
    public static Reply Decode(ref ReadOnlySpan<byte> replies)
    {
        var line = replies[..replies.IndexOf((byte)'\r')];
        var count = int.Parse(line[1..], CultureInfo.InvariantCulture);
        replies = replies[(line.Length + 2)..];
        if (line[0] == '$')
        {
            var text = replies[..count].ToArray();
            replies = replies[(count + 2)..];
            return Reply.Bulk(text);
        }

        var items = new Reply[count];
        for (var i = 0; i < count; i++)
            items[i] = Decode(ref replies);
        return Reply.Array(items);
    }

    /// <returns>The length of the first reply.</returns>
    public static int LengthOf(ReadOnlySpan<byte> replies)
    {
        var at = 0;
        for (var missing = 1; missing > 0; missing--)
        {
            var line = replies.Slice(at, replies[at..].IndexOf((byte)'\r'));
            at += line.Length + 2;
            if ((int?)ArgumentParser.TryNumber(line[1..]) is not (>= 0 and var count))
                continue;
            at += (char)line[0] is '$' or '=' ? count + 2 : 0;
            missing += (char)line[0] switch
            {
                '*' or '~' => count,
                '%' => 2 * count,
                _ => 0,
            };
        }

        return at;
    }
}
