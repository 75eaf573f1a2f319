using System.Formats.Tar;
using System.IO.Compression;
using Failover.Client.Local;

namespace Failover.Client.Tests.Local;

public sealed class FormationFilesTests : IDisposable
{
    private static readonly string Releases = Path.Combine(AppContext.BaseDirectory, "releases");
    private static readonly LocalNode Node = new("app1", ["data"], "http://127.0.0.1:1", Pid: null, RemotePort: 1);

    private readonly TemporaryDirectory _directory = new();

    public static TheoryData<string> Archives =>
        [.. Directory.GetFiles(Releases).Select(file => Path.GetFileName(file))];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(Archives))]
    public void The_data_of_every_release_is_deleted_whole(string archive)
    {
        using (var tar = new GZipStream(File.OpenRead(Path.Combine(Releases, archive)), CompressionMode.Decompress))
            TarFile.ExtractToDirectory(tar, _directory.Path, overwriteFiles: false);
        var formation = new LocalFormation(_directory.Path);
        Assert.NotEmpty(Directory.GetDirectories(_directory.Path));

        FormationFiles.Delete(formation, formation.Read().Nodes);

        Assert.Empty(Directory.GetDirectories(_directory.Path));
    }

    [Theory]
    [InlineData("app1/main.py")]
    [InlineData("app1/store/cart.py")]
    [InlineData("app1.log")]
    [InlineData("logs/access.log")]
    [InlineData("garnet/garnet.conf")]
    [InlineData("witness/1")]
    public void A_users_file_is_kept_where_no_formation_has_run(string name)
    {
        var file = _directory.Write(name, "mine");

        FormationFiles.Delete(new(_directory.Path), [Node]);

        Assert.True(File.Exists(file));
    }

    [Fact]
    public void Only_the_users_files_remain_of_directories_that_a_formation_has_shared()
    {
        string[] users = ["app1/node.js", "app1/node_modules/a.js", "garnet/garnet.conf", "logs/access.log"];
        string[] formations =
        [
            "app1/lock",
            "app1/acceptor.tmp",
            "app1/store.damaged-1/catalog",
            "app1/tails/partition-0-after-1.jsonl",
            "app1.log",
            "garnet/app1/checkpoint",
            "garnet/app1.log",
            "garnet/handlers/redis/handler.conf",
            "logs/logs.db-wal",
            "logs/set-aside/app1.ndjson",
        ];
        foreach (var name in users.Concat(formations))
            _directory.Write(name, NodeProcess.Beginning);
        var witness = Directory.CreateDirectory(Path.Combine(_directory.Path, LocalFormation.Witness));
        foreach (var name in new[] { "id", "1", "1.holds" })
            File.CreateSymbolicLink(Path.Combine(witness.FullName, name), "1:a");

        FormationFiles.Delete(new(_directory.Path), [Node]);

        var left = Directory.GetFiles(_directory.Path, "*", SearchOption.AllDirectories);
        Assert.Equal(
            users,
            left.Select(file => Path.GetRelativePath(_directory.Path, file)).Order(StringComparer.Ordinal)
        );
        Assert.False(Directory.Exists(witness.FullName));
    }
}
