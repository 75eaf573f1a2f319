namespace Failover.Redis.Execution;

/// <summary><see cref="StoreSettings"/> under the names of Redis' configuration.</summary>
internal static class Tunables
{
    private const string Events = "notify-keyspace-events";
    private const string Threshold = "slowlog-log-slower-than";
    private const string Length = "slowlog-max-len";

    /// <summary>One for each bit of <see cref="KeyEvents"/>.</summary>
    private const string Letters = "g$lshzxetdnKE";
    private const string AllClasses = "g$lshzxetd";

    public static Dictionary<string, string> Describe(StoreSettings settings) =>
        new()
        {
            [Events] = string.Concat(Letters.Where((_, bit) => settings.Events.HasFlag((KeyEvents)(1 << bit))))
                .Replace(AllClasses, "A", StringComparison.Ordinal),
            [Threshold] = $"{settings.SlowMicroseconds}",
            [Length] = $"{settings.SlowLogLength}",
        };

    /// <param name="pairs">Alternating names and values.</param>
    /// <exception cref="ErrorReplyException">One of them is invalid.</exception>
    public static StoreSettings With(this StoreSettings settings, ReadOnlySpan<Bytes> pairs)
    {
        for (; pairs is [var word, var value, ..]; pairs = pairs[2..])
        {
            var name = word.ToString().ToLowerInvariant();
            settings = name switch
            {
                Events => settings with { Events = ParseEvents($"{value}") },
                Threshold => settings with { SlowMicroseconds = ParseNumber(name, value, -1, long.MaxValue) },
                Length => settings with { SlowLogLength = ParseNumber(name, value, 0, SlowLog.MaxLength) },
                _ => throw new ErrorReplyException(
                    $"ERR Unknown option or number of arguments for CONFIG SET - '{word}'"
                ),
            };
        }

        return pairs.IsEmpty ? settings : throw Errors.Syntax;
    }

    private static KeyEvents ParseEvents(string letters) =>
        letters
            .Replace("A", AllClasses, StringComparison.Ordinal)
            .Aggregate(KeyEvents.None, (events, letter) =>
                Letters.IndexOf(letter, StringComparison.Ordinal) is >= 0 and var bit
                    ? events | (KeyEvents)(1 << bit)
                    : throw Invalid(Events, "Invalid event class character. Use 'Ag$lshzxeKEtdn'.")
            );

    private static long ParseNumber(string name, Bytes text, long min, long max) =>
        ArgumentParser.TryNumber(text.Span) is not { } number
            ? throw Invalid(name, "argument couldn't be parsed into an integer")
        : number >= min && number <= max ? number
        : throw Invalid(name, $"argument must be between {min} and {max} inclusive");

    private static ErrorReplyException Invalid(string name, string why) =>
        new($"ERR CONFIG SET failed (possibly related to argument '{name}') - {why}");
}
