namespace Failover.EndToEnd.Guide;

/// <summary>The tasks of docs/operate/maintenance.md#membership-changes.</summary>
internal sealed class NodeTasks(Datacenter datacenter)
{
    private static GuidePage Addition => GuidePage.Section("maintenance.md", "Add a node");

    public async Task AddNode()
    {
        var (added, add) = (datacenter.Machines[3], Addition.Step("Add it to the formation"));
        await StartJoining(added);

        var denied = await datacenter.First.Try($"export FAILOVER_TOKEN={await datacenter.Token("app")}\n{add}");
        Assert.Equal(1, denied.ExitCode);
        Assert.Contains((added.Name, "not-added"), await Stages());
        await datacenter.First.Run(add);

        await datacenter.AssertMembers(newest: added);
        await datacenter.AssertRoles(added);
        var history = await datacenter.First.Run("failover history --json");
        Assert.Contains($"ops at {datacenter.AddressOf(0)}", history, StringComparison.Ordinal);
    }

    public async Task ReplaceNode()
    {
        var (lost, added) = (datacenter.Machines[1], datacenter.Machines[4]);
        datacenter.Members.Remove(lost);
        await lost.PowerOff();
        await StartJoining(added);

        await datacenter.First.Run(GuidePage.Section("maintenance.md", "Replace a node").Step("Replace the old node"));

        await datacenter.AssertMembers(newest: added);
    }

    public async Task RemoveNode()
    {
        var (removal, removed) = (GuidePage.Section("maintenance.md", "Remove a node"), datacenter.Machines[2]);

        await datacenter.First.Run(removal.Step("Remove it from the formation"));

        await Until(
            async () => (await removed.Try("test -e /run/failover.main")).ExitCode != 0,
            "the removed node exits"
        );
        Assert.Equal("0", await removed.Run("cat /run/failover.exit"));
        await removed.Run(removal.Step("Disable the service"));
        datacenter.Members.Remove(removed);
        await removed.PowerOff();
        await datacenter.AssertMembers(newest: datacenter.Members[^1]);
    }

    /// <summary>Steps 1 to 4 of "Add a node".</summary>
    private async Task StartJoining(Machine machine)
    {
        await datacenter.OnWorkstation(datacenter.For(machine, Addition.Step("Generate its credentials"), example: 3));
        await datacenter.Prepare(machine);
        await datacenter.Configure(machine);

        var resolve = Addition.Step("Make the name resolvable");
        foreach (var member in datacenter.Members.Except(datacenter.Machines[..3]))
            await machine.Run(datacenter.For(member, resolve, example: 3));
        datacenter.Members.Add(machine);
        await datacenter.OnMembers(datacenter.For(machine, resolve, example: 3));
        await machine.Run(Addition.Step("Start the node"));
        await Until(async () => (await Stages()).Contains((machine.Name, "not-added")), $"{machine.Name} is listed");
    }

    private async Task<IEnumerable<(string Node, string Stage)>> Stages() =>
        (await Datacenter.Json(datacenter.First, "failover node list --json"))["nodes"]!
            .AsArray()
            .Select(node => ((string)node!["node"]!, (string)node["stage"]!));
}
