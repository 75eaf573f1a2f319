namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/maintenance.md#membership-changes.</summary>
public sealed partial class GuideTests
{
    private static GuidePage Addition => GuidePage.Section("maintenance.md", "Add a node");

    private async Task AddNode()
    {
        var (added, add) = (_machines[3], Addition.Step("Add it to the formation"));
        await StartJoining(added);

        var denied = await First.Try($"export FAILOVER_TOKEN={await Token("app")}\n{add}");
        Assert.Equal(1, denied.ExitCode);
        Assert.Contains((added.Name, "not-added"), await Stages());
        await First.Run(add);

        await AssertMembers(newest: added);
        await AssertRoles(added);
        var history = await First.Run("failover history --json");
        Assert.Contains($"ops at {_network.Address(0)}", history, StringComparison.Ordinal);
    }

    private async Task ReplaceNode()
    {
        var (lost, added) = (_machines[1], _machines[4]);
        _members.Remove(lost);
        await lost.PowerOff();
        await StartJoining(added);

        await First.Run(GuidePage.Section("maintenance.md", "Replace a node").Step("Replace the old node"));

        await AssertMembers(newest: added);
    }

    private async Task RemoveNode()
    {
        var (removal, removed) = (GuidePage.Section("maintenance.md", "Remove a node"), _machines[2]);

        await First.Run(removal.Step("Remove it from the formation"));

        await Until(
            async () => (await removed.Try("test -e /run/failover.main")).ExitCode != 0,
            "the removed node exits"
        );
        Assert.Equal("0", await removed.Run("cat /run/failover.exit"));
        await removed.Run(removal.Step("Disable the service"));
        _members.Remove(removed);
        await removed.PowerOff();
        await AssertMembers(newest: _members[^1]);
    }

    /// <summary>Steps 1 to 4 of "Add a node".</summary>
    private async Task StartJoining(Machine machine)
    {
        await OnWorkstation(For(machine, Addition.Step("Generate its credentials"), example: 3));
        await Prepare(machine);
        await Configure(machine);

        var resolve = Addition.Step("Make the name resolvable");
        foreach (var member in _members.Except(_machines[..3]))
            await machine.Run(For(member, resolve, example: 3));
        _members.Add(machine);
        await OnMembers(For(machine, resolve, example: 3));
        await machine.Run(Addition.Step("Start the node"));
        await Until(async () => (await Stages()).Contains((machine.Name, "not-added")), $"{machine.Name} is listed");
    }

    /// <summary>Expects exactly the members, three voters among them, and all data in the newest member's own replica.</summary>
    private async Task AssertMembers(Machine newest)
    {
        await AwaitInSync([newest]);
        var nodes = (await Json(First, "failover node list --json"))["nodes"]!
            .AsArray()
            .Where(node => (string?)node!["stage"] != "removed")
            .ToList();
        Assert.Equal(
            _members.Select(member => (member.Name, "active", 1)),
            nodes.Select(node => ((string)node!["node"]!, (string)node["stage"]!, (int)node["replicas"]!))
        );
        Assert.Equal(3, nodes.Count(node => (bool)node!["voter"]!));
        var replica = await newest.Run($"failover get-state {newest.Name} --json");
        Assert.Contains("\"before\"", replica, StringComparison.Ordinal);
        Assert.Contains("\"red\"", replica, StringComparison.Ordinal);
    }

    private async Task<IEnumerable<(string Node, string Stage)>> Stages() =>
        (await Json(First, "failover node list --json"))["nodes"]!
            .AsArray()
            .Select(node => ((string)node!["node"]!, (string)node["stage"]!));
}
