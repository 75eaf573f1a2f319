using System.Runtime.Versioning;
using Failover.Storage;
using Failover.Storage.Disk;

namespace Failover.Storage.Tests;

[UnsupportedOSPlatform("windows")]
public sealed class PrivateFilesTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("failover-");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void New_files_and_the_store_of_an_earlier_release_are_closed_to_other_users()
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var store = _root.CreateSubdirectory("store").FullName;

        using var directory = NodeDirectory.Open(_root.FullName, new("app1"), TimeProvider.System);
        LocalDisk.Instance.Open($"{store}/log", FileMode.CreateNew, reserve: 4096).Dispose();

        Assert.Equal(owner, File.GetUnixFileMode($"{store}/log"));
        Assert.Equal(owner | UnixFileMode.UserExecute, File.GetUnixFileMode(store));
    }
}
