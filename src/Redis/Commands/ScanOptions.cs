namespace Failover.Redis.Commands;

/// <summary>The options of <c>SCAN</c> and its relatives.</summary>
internal sealed record ScanOptions(int Count, Glob Pattern, string? Type)
{
    public static ulong ToCursor(Bytes text) =>
        ulong.TryParse(text.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var cursor)
            ? cursor
            : throw new ErrorReplyException("ERR invalid cursor");

    public static ScanOptions Parse(ReadOnlySpan<Bytes> options, bool hasType)
    {
        var parsed = new ScanOptions(10, Glob.Any, null);
        for (; options is [var name, var value, ..]; options = options[2..])
        {
            parsed =
                name.Is("COUNT"u8) && value.ToNumber() is > 0 and var count
                    ? parsed with
                    {
                        Count = (int)Math.Min(count, Databases.MaxPage),
                    }
                : name.Is("MATCH"u8) ? parsed with { Pattern = new Glob(value) }
                : name.Is("TYPE"u8) && hasType ? parsed with { Type = value.ToString().ToLowerInvariant() }
                : throw Errors.Syntax;
        }

        return options.IsEmpty ? parsed : throw Errors.Syntax;
    }

    /// <summary>The last page, without items.</summary>
    public static Reply End => Page(0, Reply.Array());

    public static Reply Page(ulong next, Reply items) =>
        Reply.Array(Reply.Bulk(next.ToString(CultureInfo.InvariantCulture)), items);
}
