namespace Failover.PostgresChaos;

/// <summary>Each breaks one guarantee behind the handler's back, to show that its check can fail.</summary>
internal static class Controls
{
    public static ImmutableArray<Fault> All { get; } =
    [
        new("control-lost-commit", "deletes an acknowledged row", DeleteCommit),
        new("control-two-writers", "freezes the nodes, and lets two servers commit alone", PromoteSecond),
        new("control-no-service", "freezes all machines permanently", FreezeAll),
        new("control-not-in-sync", "breaks one standby's replication permanently", BreakStandby),
    ];

    private static async Task DeleteCommit(Incident incident) =>
        await incident.Primary.Query<object>($"delete from commits where id = {incident.Ledger.Acknowledged[^1]}");

    private static async Task PromoteSecond(Incident incident)
    {
        var second = incident.Standbys[0];
        foreach (var machine in incident.Machines)
            machine.Freeze(Parts.Node | Parts.Handlers);
        await second.Query<bool>("select pg_promote()");
        foreach (var machine in (Machine[])[second, incident.Primary])
        {
            await machine.Query<object>("alter system set synchronous_standby_names = ''");
            await machine.Query<bool>("select pg_reload_conf()");
            await incident.AwaitCommit(machine);
        }

        foreach (var machine in incident.Machines)
            machine.Thaw();
    }

    private static Task FreezeAll(Incident incident)
    {
        foreach (var machine in incident.Machines)
            machine.Freeze(Parts.All);
        return Task.CompletedTask;
    }

    private static Task BreakStandby(Incident incident)
    {
        incident.Standbys[0].BreakReplication();
        return Task.CompletedTask;
    }
}
