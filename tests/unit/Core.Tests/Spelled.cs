using System.Collections;
using System.Globalization;
using System.Reflection;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Core.Tests;

/// <summary>
/// Writes a value out with everything in it. Records compare the collections they hold by reference; what is
/// written out compares by content, and a difference can be read.
/// </summary>
internal static class Spelled
{
    public static void Equal<T>(IEnumerable<T> expected, IEnumerable<T> actual) =>
        Assert.Equal(Lines(expected.Cast<object?>()), Lines(actual.Cast<object?>()));

    public static void Same(object? expected, object? actual) => Assert.Equal(Out(expected), Out(actual));

    /// <summary>For codecs: compares every stored member, also those that an id or an entry leaves out of its description.</summary>
    public static void Identical(object? expected, object? actual) =>
        Assert.Equal(Write(expected, isExact: true), Write(actual, isExact: true));

    public static string Out(object? value) => Write(value, isExact: false);

    private static string Write(object? value, bool isExact) =>
        value switch
        {
            null => "null",
            string text => $"\"{text}\"",
            bool truth => truth.ToString(),
            LogEntry { Command: Command.Effects executed } entry when !isExact => Executed(entry, executed),
            IDictionary map => Map(map, isExact),
            IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(item => Write(item, isExact)))}]",
            IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
            ValueType id when !isExact => id.ToString()!,
            _ => Record(value, isExact),
        };

    /// <summary>An entry is identified by what it does to keys. The tests of the clock and of replies check the rest.</summary>
    private static string Executed(LogEntry entry, Command.Effects executed)
    {
        var changes = Effect.ReadAll(executed.Changes).Where(effect => effect.ChangesKey);
        return $"{entry.Position} [{string.Join(", ", changes.Select(e => $"{e.Kind} {e.Key} {e.Operand}"))}] {entry.Session}";
    }

    private static string Lines(IEnumerable<object?> items) => string.Join('\n', items.Select(Out));

    private static string Map(IDictionary map, bool isExact)
    {
        var pairs = map.Keys.Cast<object>().Select(key => $"{Write(key, isExact)}: {Write(map[key], isExact)}");
        return $"{{{string.Join(", ", isExact ? pairs : pairs.Order(StringComparer.Ordinal))}}}";
    }

    private static string Record(object value, bool isExact)
    {
        var type = value.GetType();
        // What has no setter follows from the rest; a pair's halves are the exception.
        var isPair = type.Name.StartsWith(nameof(KeyValuePair), StringComparison.Ordinal);
        var properties = isExact
            ? type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(p => p.CanWrite || isPair)
            : type.GetProperties();
        var members = properties
            .Where(p => p.GetMethod is { IsStatic: false } && p.GetIndexParameters().Length == 0)
            .Select(p => $"{p.Name} = {Write(p.GetValue(value), isExact)}");
        return $"{type.Name}({string.Join(", ", members)})";
    }
}
