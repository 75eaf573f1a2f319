namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/backup.md.</summary>
internal sealed class BackupTasks(Datacenter datacenter)
{
    public async Task BackUpAndRestore()
    {
        var (backup, restore) = (GuidePage.Section("backup.md", "Back up"), GuidePage.Section("backup.md", "Restore"));
        var (read, write) = (await datacenter.Token("reader"), await datacenter.Token("app"));
        await datacenter.Redis(datacenter.First, write, "hset cart apples 3");
        await datacenter.Redis(datacenter.First, write, "set session alice ex 3600");

        await datacenter.First.Run($"export FAILOVER_TOKEN={read}\n{backup.Step("Export the keys")}");
        await datacenter.First.Run("failover put color blue");
        var lastVersion = await VersionOfColor();

        await datacenter.OnMembers(restore.Step("Stop the old formation"));
        // The edit of node.conf that the page asks for after a change of members.
        await datacenter.OnMembers(
            "sed -i 's/node-1/node-3/g; s/node-2/node-4/g; /^failover.join/d' /etc/failover/node.conf"
        );
        await datacenter.OnMembers(restore.Step("Bootstrap an empty formation"));
        await datacenter.AwaitInSync([datacenter.First]);
        var denied = await datacenter.First.Try($"export FAILOVER_TOKEN={write}\n{restore.Step("Import the file")}");
        Assert.Equal(1, denied.ExitCode);
        Assert.Equal("0", await datacenter.Redis(datacenter.First, read, "exists written"));
        await datacenter.First.Run(restore.Step("Import the file"));

        // The worker's gate keeps a key of its own.
        var keys = (await datacenter.First.Run(restore.Step("Check the keys"))).Split('\n');
        Assert.Equal(
            ["cart", "color", "session", "written"],
            keys.Where(key => !key.StartsWith("gate-", StringComparison.Ordinal))
        );
        await datacenter.AssertMembers(newest: datacenter.Members[^1]);
        Assert.Equal("3", await datacenter.Redis(datacenter.Members[^1], read, "hget cart apples"));
        Assert.Matches(@"^3\d{3}$", await datacenter.Redis(datacenter.Members[^1], read, "ttl session"));
        Assert.True(await VersionOfColor() > lastVersion, "versions must exceed those of the old formation");
    }

    private async Task<long> VersionOfColor() =>
        (long)(await Datacenter.Json(datacenter.First, "failover get color --json"))["version"]!;
}
