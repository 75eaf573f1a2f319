namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/backup.md.</summary>
public sealed partial class GuideTests
{
    private async Task BackUpAndRestore()
    {
        var (backup, restore) = (GuidePage.Section("backup.md", "Back up"), GuidePage.Section("backup.md", "Restore"));
        var (read, write) = (await Token("reader"), await Token("app"));
        await Redis(First, write, "hset cart apples 3");
        await Redis(First, write, "set session alice ex 3600");

        await First.Run($"export FAILOVER_TOKEN={read}\n{backup.Step("Export the keys")}");
        await First.Run("failover put color blue");
        var lastVersion = await VersionOfColor();

        await OnMembers(restore.Step("Stop the old formation"));
        // The edit of node.conf that the page asks for after a change of members.
        await OnMembers("sed -i 's/node-1/node-3/g; s/node-2/node-4/g; /^failover.join/d' /etc/failover/node.conf");
        await OnMembers(restore.Step("Bootstrap an empty formation"));
        await AwaitInSync([First]);
        var denied = await First.Try($"export FAILOVER_TOKEN={write}\n{restore.Step("Import the file")}");
        Assert.Equal(1, denied.ExitCode);
        Assert.Equal("0", await Redis(First, read, "exists written"));
        await First.Run(restore.Step("Import the file"));

        // The worker's gate keeps a key of its own.
        var keys = (await First.Run(restore.Step("Check the keys"))).Split('\n');
        Assert.Equal(
            ["cart", "color", "session", "written"],
            keys.Where(key => !key.StartsWith("gate-", StringComparison.Ordinal))
        );
        await AssertMembers(newest: _members[^1]);
        Assert.Equal("3", await Redis(_members[^1], read, "hget cart apples"));
        Assert.Matches(@"^3\d{3}$", await Redis(_members[^1], read, "ttl session"));
        Assert.True(await VersionOfColor() > lastVersion, "versions must exceed those of the old formation");
    }

    private async Task<long> VersionOfColor() => (long)(await Json(First, "failover get color --json"))["version"]!;
}
