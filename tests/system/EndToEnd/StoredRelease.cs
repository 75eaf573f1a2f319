using System.Formats.Tar;
using System.IO.Compression;

namespace Failover.EndToEnd;

/// <summary>The fixtures in <c>tests/support/releases</c>.</summary>
internal static class StoredRelease
{
    /// <summary>Starts a formation on the data directories of a release.</summary>
    public static Task<LocalFormation> Start(string release, params string[] options) =>
        Start(release, formation => formation.Up(options));

    /// <param name="start">Starts the nodes once the data is in place.</param>
    public static async Task<LocalFormation> Start(string release, Func<LocalFormation, Task> start)
    {
        var formation = await LocalFormation.Start();
        try
        {
            (await formation.Run("down")).Succeeded();
            foreach (var directory in Directory.GetDirectories(formation.Directory))
                Directory.Delete(directory, recursive: true);
            await using (var archive = Open($"{release}.tar.gz"))
                await TarFile.ExtractToDirectoryAsync(archive, formation.Directory, overwriteFiles: true);
            await start(formation);
            return formation;
        }
        catch
        {
            await formation.DisposeAsync();
            throw;
        }
    }

    public static GZipStream Open(string name)
    {
        var root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root, "Failover.Actors.sln")))
            root = Path.GetDirectoryName(root)
                ?? throw new DirectoryNotFoundException("no repository around the tests");
        return new(File.OpenRead(Path.Combine(root, "tests", "support", "releases", name)), CompressionMode.Decompress);
    }
}
