using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text;
using Failover.Client.Api;

namespace Failover.Client.Tests.Api;

[SupportedOSPlatform("linux")]
public sealed class BackupFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("600", "600")]
    [InlineData("640", "640")]
    [InlineData("644", "600")]
    [InlineData("444", "400")]
    public async Task A_replaced_backup_keeps_its_permissions_unless_everybody_could_read_it(string before, string mode)
    {
        var file = _directory.Write("map", "old");
        await Run("chmod", before, file);

        await BackupFile.SaveAsync(file, replace: true, async stream =>
        {
            Assert.Equal("600", await Run("stat", "-c", "%a", _directory[Assert.Single(Names(), n => n != "map")]));
            return await Write(stream, "new");
        });

        Assert.Equal(("new", mode), (await File.ReadAllTextAsync(file), await Run("stat", "-c", "%a", file)));
    }

    [Fact]
    public async Task A_first_backup_is_private()
    {
        await Save("map", "new");

        Assert.Equal("600", await Run("stat", "-c", "%a", _directory["map"]));
    }

    [Fact]
    public async Task A_replaced_backup_keeps_its_owner_and_group()
    {
        var file = _directory.Write("map", "old");
        // Other users can only choose among their own groups.
        var owner = Environment.IsPrivilegedProcess
            ? "1234:4321"
            : $"{await Run("id", "-u")}:{(await Run("id", "-G")).Split(' ')[^1]}";
        await Run("chown", owner, file);

        await Save("map", "new");

        Assert.Equal(owner, await Run("stat", "-c", "%u:%g", file));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_symbolic_link_stays_and_its_target_receives_the_backup(bool targetExists)
    {
        Directory.CreateDirectory(_directory["volume"]);
        if (targetExists)
            _directory.Write("volume/map", "old");
        File.CreateSymbolicLink(_directory["latest"], "volume/map");

        await Save("latest", "new");

        Assert.Equal("volume/map", new FileInfo(_directory["latest"]).LinkTarget);
        Assert.Equal("new", await File.ReadAllTextAsync(_directory["volume/map"]));
    }

    [Fact]
    public async Task A_relative_link_in_a_linked_directory_leads_where_the_kernel_follows_it()
    {
        Directory.CreateDirectory(_directory["volume/backups"]);
        Directory.CreateSymbolicLink(_directory["backups"], "volume/backups");
        File.CreateSymbolicLink(_directory["volume/backups/latest"], "../map");
        _directory.Write("volume/map", "old");
        _directory.Write("map", "unrelated");

        await Save("backups/latest", "new");

        Assert.Equal("new", await File.ReadAllTextAsync(_directory["volume/map"]));
        Assert.Equal("unrelated", await File.ReadAllTextAsync(_directory["map"]));
    }

    [Theory]
    [InlineData("mkfifo", "fifo")]
    [InlineData("mkdir", "directory")]
    public async Task Anything_but_a_regular_file_is_refused_and_left_alone(string create, string type)
    {
        var path = _directory["map"];
        await Run(create, path);

        var refused = await Assert.ThrowsAsync<CommandException>(() => Save("map", "new"));

        Assert.StartsWith($"{path} is not a regular file", refused.Message, StringComparison.Ordinal);
        Assert.Equal(type, await Run("stat", "-c", "%F", path));
        Assert.Equal(["map"], Names());
    }

    [Fact]
    public async Task A_link_to_itself_is_refused()
    {
        File.CreateSymbolicLink(_directory["map"], "map");

        await Assert.ThrowsAnyAsync<IOException>(() => Save("map", "new"));

        Assert.Equal(["map"], Names());
    }

    [Fact]
    public async Task The_name_may_be_as_long_as_the_file_system_allows()
    {
        var name = new string('n', 255);

        await Save(name, "new");

        Assert.Equal([name], Names());
    }

    [Fact]
    public async Task A_missing_directory_is_named()
    {
        var refused = await Assert.ThrowsAsync<CommandException>(() => Save("none/map", "new"));

        Assert.Equal($"the directory {_directory["none"]} does not exist", refused.Message);
    }

    [Fact]
    public async Task Overlapping_exports_both_succeed_and_touch_no_other_file()
    {
        var (file, neighbor) = (_directory["map"], _directory.Write("map.tmp", "mine"));

        await BackupFile.SaveAsync(file, replace: true, async stream =>
        {
            await Save("map", "second");
            Assert.Equal("second", await File.ReadAllTextAsync(file));
            return await Write(stream, "first");
        });

        Assert.Equal(("first", "mine"), (await File.ReadAllTextAsync(file), await File.ReadAllTextAsync(neighbor)));
        Assert.Equal(["map", "map.tmp"], Names());
    }

    private Task<long> Save(string name, string content) =>
        BackupFile.SaveAsync(_directory[name], replace: true, stream => Write(stream, content));

    private string[] Names() =>
        [.. new DirectoryInfo(_directory.Path).GetFileSystemInfos().Select(entry => entry.Name).Order()];

    private static async Task<long> Write(Stream stream, string content)
    {
        await stream.WriteAsync(Encoding.UTF8.GetBytes(content));
        return 1;
    }

    private static async Task<string> Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardOutput = true,
                Environment = { ["LC_ALL"] = "C" },
            }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output.Trim();
    }
}
