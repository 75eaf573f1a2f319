namespace Failover.Redis.Protocol;

/// <summary>A request as people and load balancers send it: words on one line, optionally quoted.</summary>
internal static class InlineRequest
{
    /// <exception cref="FormatException">The line is malformed.</exception>
    public static byte[][] Split(byte[] line)
    {
        var words = new List<byte[]>();
        for (var i = 0; i < line.Length; )
        {
            if (IsSpace(line[i]))
                i++;
            else
                words.Add(TakeWord(line, ref i));
        }

        // A page in a browser could send such requests to a node on localhost: the lines of its body would be commands.
        if (words is [var first, ..] && ArgumentParser.ToWord(first) is "POST" or "HOST:")
            throw new FormatException("this is no HTTP port");
        return [.. words];
    }

    private static byte[] TakeWord(byte[] line, ref int i)
    {
        var word = new List<byte>();
        byte quote = 0;
        for (; i < line.Length; i++)
        {
            var letter = line[i];
            if (quote == 0 && IsSpace(letter))
                return [.. word];
            if (quote == 0 && letter is (byte)'"' or (byte)'\'')
                quote = letter;
            else if (letter == quote)
            {
                i++;
                return i == line.Length || IsSpace(line[i]) ? [.. word] : throw Unbalanced;
            }
            else if (letter == (byte)'\\' && quote != 0 && i + 1 < line.Length)
                word.AddRange(Unescape(line, ref i, quote));
            else
                word.Add(letter);
        }

        return quote == 0 ? [.. word] : throw Unbalanced;
    }

    private static byte[] Unescape(byte[] line, ref int i, byte quote)
    {
        var next = line[i + 1];
        if (quote == (byte)'\'')
        {
            if (next != quote)
                return [(byte)'\\'];
            i++;
            return [next];
        }

        if (
            next == (byte)'x'
            && i + 3 < line.Length
            && byte.TryParse(line.AsSpan(i + 2, 2), NumberStyles.AllowHexSpecifier, null, out var code)
        )
        {
            i += 3;
            return [code];
        }

        i++;
        return
        [
            (char)next switch
            {
                'n' => (byte)'\n',
                'r' => (byte)'\r',
                't' => (byte)'\t',
                'b' => (byte)'\b',
                'a' => (byte)'\a',
                _ => next,
            },
        ];
    }

    private static bool IsSpace(byte letter) => letter is (byte)' ' or (>= 9 and <= 13) or 0;

    private static FormatException Unbalanced => new("unbalanced quotes in request");
}
