using System.Runtime.CompilerServices;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>Matches a Lua pattern by backtracking. Every step charges the budget.</summary>
/// <remarks>Throughout, <c>t</c> is an offset in the text and <c>p</c> an offset in the pattern.</remarks>
internal ref struct PatternMatcher(ReadOnlySpan<byte> text, ReadOnlySpan<byte> pattern, Budget budget)
{
    private const int NoMatch = -1;
    private const int Unfinished = -1;
    private const int PositionOnly = -2;
    private const int MaxCaptures = 32;
    private const int MaxDepth = 400;

    public static readonly SearchValues<byte> Specials = SearchValues.Create("^$*+?.([%-"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private readonly ReadOnlySpan<byte> _pattern = pattern;
    private Captures _captures;
    private int _count;
    private int _depth;

    public bool IsAnchored { get; init; } = pattern.StartsWith((byte)'^');
    public int Start { get; private set; }
    public int End { get; private set; }
    public readonly ReadOnlySpan<byte> Whole => _text[Start..End];

    /// <summary>The offset at which the search for the next match starts.</summary>
    public readonly int Resume => Math.Max(End, Start + 1);

    public bool Find(int from)
    {
        for (Start = from; Start <= (IsAnchored ? from : _text.Length); Start++)
        {
            _count = 0;
            if ((End = Match(Start, IsAnchored ? 1 : 0)) != NoMatch)
                return true;
        }

        return false;
    }

    /// <summary>Searches in windows, because the worst case is the product of the two lengths.</summary>
    public bool FindPlain(int from)
    {
        const int window = 256;
        for (; from <= _text.Length - _pattern.Length; from += window)
        {
            var candidates = Math.Min(window, _text.Length - _pattern.Length - from);
            budget.Spend(window + (long)candidates * _pattern.Length / 32);
            if (_text.Slice(from, candidates + _pattern.Length).IndexOf(_pattern) is >= 0 and var at)
            {
                (Start, End) = (from + at, from + at + _pattern.Length);
                return true;
            }
        }

        return false;
    }

    public readonly LuaValue Capture(int index)
    {
        if (index >= _count)
            return index == 0 ? LuaString.Copy(Whole, budget) : throw new LuaException("invalid capture index");
        return _captures[index] switch
        {
            (_, Unfinished) => throw new LuaException("unfinished capture"),
            (var start, PositionOnly) => start + 1,
            var (start, length) => LuaString.Copy(_text.Slice(start, length), budget),
        };
    }

    public readonly void PushCaptures(Machine machine, bool orWholeMatch = true)
    {
        for (var i = 0; i < Math.Max(_count, orWholeMatch ? 1 : 0); i++)
            machine.Push(Capture(i));
    }

    /// <returns>The end of the match.</returns>
    private int Match(int t, int p)
    {
        budget.Descend();
        if (++_depth > MaxDepth)
            throw new LuaException("pattern too complex");
        var end = MatchItems(t, p);
        _depth--;
        return end;
    }

    private int MatchItems(int t, int p)
    {
        while (t != NoMatch && p < _pattern.Length)
        {
            switch (At(p), At(p + 1))
            {
                case ('(', ')'):
                    return OpenCapture(t, p + 2, PositionOnly);
                case ('(', _):
                    return OpenCapture(t, p + 1, Unfinished);
                case (')', _):
                    return CloseCapture(t, p + 1);
                case ('$', _) when p + 1 == _pattern.Length:
                    return t == _text.Length ? t : NoMatch;
                case ('%', 'b'):
                    (t, p) = (MatchBalanced(t, p + 2), p + 4);
                    continue;
                case ('%', 'f'):
                    (t, p) = (IsFrontier(t, p + 2) ? t : NoMatch, ClassEnd(p + 2));
                    continue;
                case ('%', >= '0' and <= '9' and var digit):
                    (t, p) = (MatchBackReference(t, digit - '1'), p + 2);
                    continue;
            }

            var next = ClassEnd(p);
            switch (At(next))
            {
                case '?' or '*' or '+':
                    return MatchGreedy(t, p, next);
                case '-':
                    return MatchLazy(t, p, next);
            }

            (t, p) = (Accepts(t, p, next) ? t + 1 : NoMatch, next);
        }

        return t;
    }

    private int MatchGreedy(int t, int p, int quantifier)
    {
        var (min, max) = (At(quantifier) == '+' ? 1 : 0, At(quantifier) == '?' ? 1 : int.MaxValue);
        var (count, end) = (0, NoMatch);
        while (count < max && Accepts(t + count, p, quantifier))
            count++;
        for (; count >= min && end == NoMatch; count--)
            end = Match(t + count, quantifier + 1);
        return end;
    }

    private int MatchLazy(int t, int p, int quantifier)
    {
        int end;
        while ((end = Match(t, quantifier + 1)) == NoMatch && Accepts(t, p, quantifier))
            t++;
        return end;
    }

    private int OpenCapture(int t, int p, int kind)
    {
        if (_count == MaxCaptures)
            throw new LuaException("too many captures");
        _captures[_count++] = (t, kind);
        var end = Match(t, p);
        if (end == NoMatch)
            _count--;
        return end;
    }

    private int CloseCapture(int t, int p)
    {
        var open = _count - 1;
        while (open >= 0 && _captures[open].Length != Unfinished)
            open--;
        if (open < 0)
            throw new LuaException("invalid pattern capture");
        _captures[open].Length = t - _captures[open].Start;
        var end = Match(t, p);
        if (end == NoMatch)
            _captures[open].Length = Unfinished;
        return end;
    }

    private readonly int MatchBalanced(int t, int p)
    {
        if (p + 1 >= _pattern.Length)
            throw new LuaException("unbalanced pattern");
        if (t == _text.Length || _text[t] != _pattern[p])
            return NoMatch;
        for (var open = 1; ++t < _text.Length; )
        {
            budget.Spend();
            open +=
                _text[t] == _pattern[p + 1] ? -1
                : _text[t] == _pattern[p] ? 1
                : 0;
            if (open == 0)
                return t + 1;
        }

        return NoMatch;
    }

    private readonly int MatchBackReference(int t, int index)
    {
        if (index < 0 || index >= _count || _captures[index].Length == Unfinished)
            throw new LuaException("invalid capture index");
        var (start, length) = _captures[index];
        budget.Spend(Budget.Step + length / 8);
        return length >= 0 && _text[t..].StartsWith(_text.Slice(start, length)) ? t + length : NoMatch;
    }

    private readonly bool IsFrontier(int t, int p)
    {
        var end = At(p) == '[' ? ClassEnd(p) : throw new LuaException("missing '[' after '%f' in pattern");
        return !IsInSet(t == 0 ? '\0' : (char)_text[t - 1], p, end)
            && IsInSet(t == _text.Length ? '\0' : (char)_text[t], p, end);
    }

    private readonly int ClassEnd(int p)
    {
        if (At(p) == '%')
            return p + 1 < _pattern.Length ? p + 2 : throw new LuaException("malformed pattern (ends with '%')");
        if (At(p) != '[')
            return p + 1;
        p += At(p + 1) == '^' ? 2 : 1;
        do
        {
            budget.Spend();
            if (p >= _pattern.Length)
                throw new LuaException("malformed pattern (missing ']')");
            p += At(p) == '%' ? 2 : 1;
        } while (At(p) != ']');
        return p + 1;
    }

    private readonly bool Accepts(int t, int p, int end)
    {
        budget.Spend();
        return t < _text.Length
            && At(p) switch
            {
                '.' => true,
                '%' => IsInClass((char)_text[t], At(p + 1)),
                '[' => IsInSet((char)_text[t], p, end),
                var literal => literal == _text[t],
            };
    }

    private readonly bool IsInSet(char c, int p, int end)
    {
        var (isNegated, isFound) = (At(p + 1) == '^', false);
        for (p += isNegated ? 2 : 1; p < end - 1 && !isFound; p++)
        {
            budget.Spend();
            if (At(p) == '%')
                isFound = IsInClass(c, At(++p));
            else if (At(p + 1) == '-' && p + 2 < end - 1)
                (isFound, p) = (At(p) <= c && c <= At(p + 2), p + 2);
            else
                isFound = At(p) == c;
        }

        return isFound != isNegated;
    }

    private static bool IsInClass(char c, char name)
    {
        bool? isMember = (char)(name | ' ') switch
        {
            'a' => char.IsAsciiLetter(c),
            'c' => c is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(c),
            'g' => c is > ' ' and < '\x7f',
            'l' => char.IsAsciiLetterLower(c),
            'p' => c is > ' ' and < '\x7f' && !char.IsAsciiLetterOrDigit(c),
            's' => c is ' ' or (>= '\t' and <= '\r'),
            'u' => char.IsAsciiLetterUpper(c),
            'w' => char.IsAsciiLetterOrDigit(c),
            'x' => char.IsAsciiHexDigit(c),
            'z' => c == 0,
            _ => null,
        };
        return isMember is null ? c == name : isMember != char.IsAsciiLetterUpper(name);
    }

    private readonly char At(int p) => p < _pattern.Length ? (char)_pattern[p] : '\0';

    [InlineArray(MaxCaptures)]
    private struct Captures
    {
        private (int Start, int Length) _first;
    }
}
