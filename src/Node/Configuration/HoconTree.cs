using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Failover.Node.Configuration;

/// <summary>A configuration as a tree of settings.</summary>
internal static class HoconTree
{
    private static readonly string[] Protective = ["token", "secret", "certificate", "tls"];

    /// <summary>Every setting with its full path. One that is set in several layers is repeated, the effective value first.</summary>
    public static IEnumerable<(string Path, HoconValue Value)> Leaves(this Config config)
    {
        for (var layer = config; layer is not null && !layer.IsEmpty; layer = layer.Fallback)
        {
            foreach (var leaf in Leaves("", layer.Root))
                yield return leaf;
        }
    }

    private static IEnumerable<(string Path, HoconValue Value)> Leaves(string path, HoconValue value)
    {
        if (!value.IsObject())
            return [(path, value)];
        var prefix = path.Length == 0 ? "" : $"{path}.";
        return value.GetObject().Items.SelectMany(item => Leaves(prefix + item.Key, item.Value));
    }

    /// <exception cref="SettingsException">A key below <c>failover</c> is not in <c>hocon/reference.conf</c>: most likely it is misspelt.</exception>
    public static void CheckKeys(this Config config)
    {
        var known = Of(ConfigurationLoader.Reference).ToHashSet(StringComparer.Ordinal);
        if (Of(config).FirstOrDefault(key => !known.Contains(key)) is not { } unknown)
            return;
        var nearest = known.MinBy(key => Distance(key, unknown));
        throw new SettingsException($"unknown setting {unknown}; did you mean {nearest}?");
    }

    /// <summary>Akka.NET reads a list as empty text, and text as an empty list. Earlier releases accepted such settings.</summary>
    /// <returns>An alarm for each setting that is ignored for this reason.</returns>
    /// <exception cref="SettingsException">Ignoring the setting would disable authentication or TLS.</exception>
    public static ImmutableArray<string> CheckLists(this Config config)
    {
        var ignored = ImmutableArray.CreateBuilder<string>();
        foreach (var (path, reference) in ConfigurationLoader.Reference.Leaves().Where(leaf => IsOwn(leaf.Path)))
        {
            var (isList, hasText) = (config.GetStringList(path).Count > 0, config.GetString(path) is { Length: > 0 });
            var needsList = reference.Values.Any(part => part is HoconArray);
            if (isList == hasText || isList == needsList)
                continue;
            var shape = needsList ? "a list, such as [\"first\", \"second\"]" : "a single value, not a list";
            if (Protective.Any(word => path.Contains(word, StringComparison.Ordinal)))
                throw new SettingsException($"{path} must be {shape}");
            ignored.Add($"{path} is ignored: it must be {shape}");
        }

        return ignored.ToImmutable();
    }

    private static bool IsOwn(string path) => path.StartsWith("failover.", StringComparison.Ordinal);

    private static IEnumerable<string> Of(Config config) => config.Leaves().Select(leaf => leaf.Path).Where(IsOwn);

    /// <summary>Levenshtein's distance.</summary>
    private static int Distance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        foreach (var letter in a)
        {
            var diagonal = row[0]++;
            for (var i = 1; i <= b.Length; i++)
            {
                var replaced = diagonal + (letter == b[i - 1] ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }
        }

        return row[^1];
    }
}
