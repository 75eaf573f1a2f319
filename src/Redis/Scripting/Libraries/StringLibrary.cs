using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>string</c> library, on bytes in the C locale.</summary>
internal static class StringLibrary
{
    public static void Open(LuaTable strings)
    {
        strings.Define("len", args => args.String(0).Length);
        strings.Define("sub", args =>
            LuaString.Copy(Slice(args.String(0).Span, args.Integer(1), args.Integer(2, -1)), args.Budget)
        );
        strings.Define("lower", args => FlipCase(args, 'A', 'Z'));
        strings.Define("upper", args => FlipCase(args, 'a', 'z'));
        strings.Define("reverse", Reverse);
        strings.Define("rep", Repeat);
        strings.Define("char", FromCodes);
        strings.DefineMany("byte", ToCodes);
        strings.Define("format", StringFormat.Format);
        strings.DefineMany("find", args => Find(args, withPosition: true));
        strings.DefineMany("match", args => Find(args, withPosition: false));
        strings.DefineMany("gsub", Substitute);
        strings.Define("gmatch", Matches);
        strings["gfind"] = strings["gmatch"];
    }

    private static int StartOffset(int position, int length) =>
        Math.Clamp(position < 0 ? length + position : position - 1, 0, length);

    private static ReadOnlySpan<byte> Slice(ReadOnlySpan<byte> text, int first, int last)
    {
        var start = StartOffset(first, text.Length);
        return text[start..Math.Clamp(last < 0 ? text.Length + last + 1 : last, start, text.Length)];
    }

    private static LuaString FlipCase(Arguments args, char first, char last)
    {
        var text = args.String(0).Span;
        args.Budget.Spend(2L * text.Length);
        var result = LuaString.Create(text.Length, args.Budget, out var contents);
        for (var i = 0; i < text.Length; i++)
            contents[i] = char.IsBetween((char)text[i], first, last) ? (byte)(text[i] ^ ('a' - 'A')) : text[i];
        return result;
    }

    private static LuaValue Reverse(Arguments args)
    {
        var result = LuaString.Create(args.String(0).Length, args.Budget, out var contents);
        args.String(0).Span.CopyTo(contents);
        contents.Reverse();
        return result;
    }

    private static LuaValue Repeat(Arguments args)
    {
        var (text, count) = (args.String(0), args.Integer(1));
        var separator = args[2].IsNil ? [] : args.String(2).Span;
        if (count <= 1)
            return count == 1 ? text : new LuaString("");
        var filled = (long)text.Length + separator.Length;
        var result = LuaString.Create(filled * count - separator.Length, args.Budget, out var contents);
        text.Span.CopyTo(contents);
        separator.CopyTo(contents[text.Length..]);
        for (; filled < contents.Length; filled *= 2)
            contents[..(int)Math.Min(filled, contents.Length - filled)].CopyTo(contents[(int)filled..]);
        return result;
    }

    private static LuaValue FromCodes(Arguments args)
    {
        var output = new StringBuffer(args.Budget);
        for (var i = 0; i < args.Count; i++)
            output.Append(
                args.Integer(i) is >= 0 and <= byte.MaxValue and var code
                    ? (char)code
                    : throw args.Bad(i, "invalid value")
            );
        return output.Build();
    }

    private static void ToCodes(Arguments args)
    {
        var first = args.Integer(1, 1);
        foreach (var code in Slice(args.String(0).Span, first, args.Integer(2, first)))
            args.Return(code);
    }

    private static void Find(Arguments args, bool withPosition)
    {
        var (text, pattern) = (args.String(0), args.String(1));
        var matcher = new PatternMatcher(text.Span, pattern.Span, args.Budget);
        var from = StartOffset(args.Integer(2, 1), text.Length);
        args.Budget.Spend(pattern.Length);
        var isPlain = withPosition && (args[3].IsTruthy || !pattern.Span.ContainsAny(PatternMatcher.Specials));
        if (!(isPlain ? matcher.FindPlain(from) : matcher.Find(from)))
        {
            args.Return(LuaValue.Nil);
            return;
        }

        if (withPosition)
            args.Return(matcher.Start + 1, matcher.End);
        matcher.PushCaptures(args.Machine, orWholeMatch: !withPosition);
    }

    private static LuaValue Matches(Arguments args)
    {
        var (text, pattern, from) = (args.String(0), args.String(1), 0);
        args.Budget.Allocate(2 * LuaObject.Overhead);
        return new Builtin("gmatch", Next, text, pattern);

        void Next(Arguments call)
        {
            var matcher = new PatternMatcher(text.Span, pattern.Span, call.Budget) { IsAnchored = false };
            if (!matcher.Find(from))
                return;
            from = matcher.Resume;
            matcher.PushCaptures(call.Machine);
        }
    }

    private static void Substitute(Arguments args)
    {
        var text = args.String(0).Span;
        var matcher = new PatternMatcher(text, args.String(1).Span, args.Budget);
        var template = args[2].Reference is LuaTable or Closure or Builtin ? null : args.String(2);
        var max = Math.Min(args.Integer(3, int.MaxValue), matcher.IsAnchored ? 1 : int.MaxValue);
        var (output, copied, count) = (new StringBuffer(args.Budget), 0, 0);
        for (var from = 0; count < max && matcher.Find(from); from = matcher.Resume, count++)
        {
            output.Append(text[copied..matcher.Start]);
            copied = matcher.End;
            if (template is null)
                output.Append(Replacement(args, ref matcher) is { } replacement ? replacement.Span : matcher.Whole);
            else
                Expand(template.Span, ref matcher, output);
        }

        output.Append(text[copied..]);
        args.Return(output.Build(), count);
    }

    /// <returns>Null to keep the match.</returns>
    private static LuaString? Replacement(Arguments args, ref PatternMatcher matcher)
    {
        LuaValue value;
        if (args[2].AsTable is null)
        {
            var slot = args.Machine.Top;
            args.Machine.Push(args[2]);
            matcher.PushCaptures(args.Machine);
            value = args.Machine.InvokeAt(slot);
        }
        else
            value = args.Machine.Index(args[2], matcher.Capture(0));
        return value.IsTruthy
            ? value.ToText() ?? throw new LuaException($"invalid replacement value (a {value.TypeName})")
            : null;
    }

    private static void Expand(ReadOnlySpan<byte> template, ref PatternMatcher matcher, StringBuffer output)
    {
        for (var i = 0; i < template.Length; i++)
        {
            if (template[i] != '%' || i + 1 == template.Length || !char.IsAsciiDigit((char)template[++i]))
                output.Append((char)template[i]);
            else if (template[i] == '0')
                output.Append(matcher.Whole);
            else if (matcher.Capture(template[i] - '1').ToText() is { } capture)
                output.Append(capture.Span);
        }
    }
}
