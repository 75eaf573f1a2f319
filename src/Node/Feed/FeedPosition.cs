using System.Globalization;
using System.Text.RegularExpressions;

namespace Failover.Node.Feed;

/// <summary>A watcher's progress in one partition.</summary>
/// <param name="Delivered">How many of the entry's matching changes were delivered; 0 means all.</param>
internal readonly record struct Bookmark(Position Entry, int Delivered = 0)
{
    /// <summary>The sequence of the last entry that was delivered whole.</summary>
    public long Completed => Entry.Sequence - Math.Sign(Delivered);

    public override string ToString() => Delivered == 0 ? $"{Entry}" : $"{Entry}.{Delivered}";
}

internal readonly record struct Mark(int Partition, Bookmark Bookmark);

/// <summary>An event ID: a bookmark for each watched partition. Log positions are the same on every replica.</summary>
/// <param name="Scope">Identifies the formation and the filter. Bookmarks mean nothing outside it.</param>
internal sealed partial record FeedPosition(uint Scope, Bookmark[] Bookmarks)
{
    public override string ToString() => $"{Scope:x8}-{string.Join('-', Bookmarks)}";

    /// <returns>Null if the text is malformed.</returns>
    public static FeedPosition? Parse(string text)
    {
        if (!Syntax.IsMatch(text))
            return null;
        var bookmarks =
            from part in text.Split('-').Skip(1)
            let numbers = Array.ConvertAll(part.Split(':', '.'), long.Parse)
            select new Bookmark(new(new Epoch(numbers[0]), numbers[1]), (int)numbers.ElementAtOrDefault(2));
        return new(uint.Parse(text.AsSpan(0, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture), [.. bookmarks]);
    }

    [GeneratedRegex(@"^[0-9a-f]{8}(?:-[0-9]{1,18}:[0-9]{1,18}(?:\.[0-9]{1,9})?)+\z")]
    private static partial Regex Syntax { get; }
}
