using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;

namespace Failover.Fixtures;

/// <summary>What <c>tests/support/releases</c> has of a release: the data directories of a formation, and the map in them.</summary>
internal static class ReleaseData
{
    private static readonly string Files = Path.Combine(Repository.Root, "tests", "support", "releases");

    /// <summary>The fixtures with one partition and a list of its keys and versions.</summary>
    public static TheoryData<string> WithOnePartition =>
        ["b218f3a", "3f90a65", "ae7d4e1", "0.2.0", "0.3.0", "0.4.0", "0.5.0"];

    public static void Unpack(string release, string directory)
    {
        using var archive = Open($"{release}.tar.gz");
        TarFile.ExtractToDirectory(archive, directory, overwriteFiles: false);
    }

    /// <summary>Each key's version and value.</summary>
    public static IReadOnlyDictionary<string, (long Version, JsonElement Value)> MapOf(string release)
    {
        using var file = Open($"{release}.json.gz");
        return JsonSerializer
            .Deserialize<Dictionary<string, JsonElement>>(file)!
            .ToDictionary(e => e.Key, e => (e.Value[0].GetInt64(), e.Value[1]));
    }

    private static GZipStream Open(string name) =>
        new(File.OpenRead(Path.Combine(Files, name)), CompressionMode.Decompress);
}
