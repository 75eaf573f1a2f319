using System.Runtime.Versioning;
using Failover.Logs.Sources;
using Failover.Logs.Stores;

namespace Failover.Logs.Tests;

[SupportedOSPlatform("linux")]
public sealed class PrivateFilesTests : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TemporaryDirectory _directory = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_owner_can_read_files_with_events(bool hasOlderDatabase)
    {
        if (hasOlderDatabase)
            File.SetUnixFileMode(_directory.Write("logs.db", ""), OwnerOnly | UnixFileMode.OtherRead);
        await using var inbox = new Inbox(_directory["inbox"], "app1", 1 << 20, 0, TimeProvider.System);
        await using var store = new SqliteStore(_directory["logs.db"]);

        await inbox.Append(Events.Of("1"), default);
        await store.Begin(1, "app1", default);
        new DeadLetterFile(_directory["set-aside"], TimeProvider.System).Add([new("why", Events.One("2"))]);
        new LossFile(_directory["lost"], TimeProvider.System).Add(new("app1", 1, "why"));

        var files = Directory.GetFiles(_directory.Path, "*", SearchOption.AllDirectories);
        Assert.Contains(_directory["logs.db-wal"], files);
        Assert.All(files.Except([_directory["logs.db-writer"]]), file =>
            Assert.Equal(OwnerOnly, File.GetUnixFileMode(file))
        );
    }

    public void Dispose() => _directory.Dispose();
}
