namespace Failover.Redis.Protocol;

/// <summary>Splits a client's byte stream into requests. It resumes where it stopped, so no word is parsed twice.</summary>
/// <param name="limit">The bytes of one request's words.</param>
internal sealed class RequestParser(long limit)
{
    private const int MaxLine = 64 * 1024;
    private const int MaxWords = 1024 * 1024;
    private const int MaxUnauthenticatedWords = 10;
    private const int MaxUnauthenticatedWordBytes = 16 * 1024;
    private const int MaxRetainedWords = 1024;

    /// <summary>Lengths don't count towards the limit, so leading zeros must not fill the buffer.</summary>
    private const int MaxDigits = 20;

    private readonly PackedBuffer _buffer = new(PackedBuffer.PerClient) { IsPooled = true };
    private readonly List<(int Offset, int Length)> _ranges = [];
    private Bytes[] _words = [];

    /// <summary>Where the current request starts. All other offsets are relative to it.</summary>
    private int _start;
    private int _at;
    private int _expected;
    private long _bytes;

    public int Buffered => _buffer.Length - _start;
    public int Free => _buffer.Capacity - Buffered;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_start > 0)
        {
            _buffer.Written[_start..].CopyTo(_buffer.Written);
            (_buffer.Length, _start) = (Buffered, 0);
        }

        _buffer.Add(bytes);
    }

    /// <param name="request">May be empty. Valid until the next call of any method.</param>
    /// <returns>False if more bytes are needed.</returns>
    /// <exception cref="FormatException">The request is malformed or too large, so the rest of the stream is unreadable.</exception>
    public bool TryTake(bool isAuthenticated, out ReadOnlySpan<Bytes> request)
    {
        request = [];
        if (Buffered == 0)
        {
            Release();
            return false;
        }

        ReadOnlyMemory<byte> memory = _buffer.Written[_start..];
        var input = memory.Span;
        if (input[0] != '*')
        {
            if (!TryLine(input, ref _at, out var line))
                return false;
            request = ArgumentParser.Wrap(InlineRequest.Split(line.ToArray()));
        }
        else
        {
            if (
                _at == 0
                && !TryNumber(
                    input,
                    ref _at,
                    "multibulk",
                    isAuthenticated ? MaxWords : MaxUnauthenticatedWords,
                    isAuthenticated,
                    out _expected
                )
            )
                return false;
            while (_ranges.Count < _expected)
            {
                if (!TryWord(input, isAuthenticated))
                    return false;
            }

            if (_words.Length < _ranges.Count)
                _words = new Bytes[_ranges.Count];
            for (var i = 0; i < _ranges.Count; i++)
                _words[i] = new Bytes(memory.Slice(_ranges[i].Offset, _ranges[i].Length));
            request = _words.AsSpan(0, _ranges.Count);
        }

        _ranges.Clear();
        (_start, _at, _bytes) = (_start + _at, 0, 0);
        return true;
    }

    /// <summary>An idle client does not keep the memory of its largest request.</summary>
    private void Release()
    {
        if (_start > PackedBuffer.PerClient / 2 || _words.Length > MaxRetainedWords)
            (_words, _ranges.Capacity) = ([], 0);
        _buffer.Clear();
        _start = 0;
    }

    private bool TryWord(ReadOnlySpan<byte> input, bool isAuthenticated)
    {
        var at = _at;
        if (at == input.Length)
            return false;
        if (input[at] != '$')
            throw new FormatException($"expected '$', got '{(char)input[at]}'");
        if (
            !TryNumber(
                input,
                ref at,
                "bulk",
                isAuthenticated ? (int)Math.Min(limit, int.MaxValue) : MaxUnauthenticatedWordBytes,
                isAuthenticated,
                out var length
            )
        )
            return false;
        if (length < 0)
            throw new FormatException("invalid bulk length");
        if (_bytes + length > limit)
            throw new FormatException("too big a request (failover.limits.body)");
        if (input.Length - at < length + 2L)
            return false;
        _ranges.Add((at, length));
        (_at, _bytes) = (at + length + 2, _bytes + length);
        return true;
    }

    private static bool TryNumber(
        ReadOnlySpan<byte> input,
        ref int at,
        string what,
        int max,
        bool isAuthenticated,
        out int number
    )
    {
        number = 0;

        // The usual case: a few digits and CRLF.
        var end = at + 1;
        for (; end < input.Length && end <= at + 8 && char.IsAsciiDigit((char)input[end]); end++)
            number = (number * 10) + input[end] - '0';
        if (end > at + 1 && input[end..] is [(byte)'\r', (byte)'\n', ..] && number <= max)
        {
            at = end + 2;
            return true;
        }

        if (!TryLine(input, ref at, out var line))
            return false;
        if (
            !System.Buffers.Text.Utf8Parser.TryParse(line[1..], out long value, out var digits)
            || digits != line.Length - 1
            || digits > MaxDigits
        )
            throw new FormatException($"invalid {what} length");
        if (value > max)
            throw new FormatException($"{(isAuthenticated ? "invalid" : "unauthenticated")} {what} length");
        number = (int)Math.Max(value, -1);
        return true;
    }

    private static bool TryLine(ReadOnlySpan<byte> input, scoped ref int at, out ReadOnlySpan<byte> line)
    {
        line = input[at..];
        var end = line.IndexOf((byte)'\n');
        if ((end < 0 ? line.Length : end) > MaxLine)
            throw new FormatException("too big inline request");
        if (end < 0)
            return false;
        line = line[..(end > 0 && line[end - 1] == '\r' ? end - 1 : end)];
        at += end + 1;
        return true;
    }
}
