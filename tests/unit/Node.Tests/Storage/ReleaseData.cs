using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;

namespace Failover.Node.Tests.Storage;

/// <summary>What <c>tests/support/releases</c> has of a release: the data directories of a formation, and the map in them.</summary>
internal static class ReleaseData
{
    private static readonly string Files = Path.Combine(Repository.Root, "tests", "support", "releases");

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
