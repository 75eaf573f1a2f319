namespace Failover.PostgresChaos;

/// <param name="Inject">Causes the fault and ends it. It never repairs a server, which is the handler's job.</param>
internal sealed record Fault(string Name, string Description, Func<Incident, Task> Inject)
{
    public static ImmutableArray<Fault> All { get; } =
    [
        new("kill-node", "kills a node, whose server keeps running", i => Kill(i, Parts.Node)),
        new("kill-server", "kills a server, whose node keeps running", i => Kill(i, Parts.Server)),
        new("kill-machine", "kills a node with its handlers and its server", i => Kill(i, Parts.All)),
        new("freeze-node", "freezes a node, whose server keeps running", i => Freeze(i, Parts.Node)),
        new("freeze-server", "freezes a server, whose node keeps running", i => Freeze(i, Parts.Server)),
        new("freeze-machine", "freezes a node with its handlers and its server", i => Freeze(i, Parts.All)),
        new("lose-machine", "a machine goes silent without closing its connections, and reboots", LoseMachine),
        new("lose-data", "a machine is killed, and returns without its server's data directory", LoseData),
        new("lose-majority", "kills the primary's machine, and then one or both of the others", LoseMajority),
        new("break-replication", "no standby can log in to the primary, and a switchover is tried", BreakReplication),
        new("diverge", "one standby stops receiving WAL, and then the primary's machine is killed", Diverge),
        new("slow-recovery", "a server crashes, and its recovery hangs", SlowRecovery),
        new("switchover", "moves the primary to a standby", Switchover),
    ];

    private static async Task Kill(Incident incident, Parts parts)
    {
        var victim = incident.PickVictim();
        await victim.Kill(parts);
        await incident.Hold();
        if (parts.HasFlag(Parts.Node))
            await incident.Start(victim);
    }

    private static async Task Freeze(Incident incident, Parts parts)
    {
        var victim = incident.PickVictim();
        victim.Freeze(parts);
        await incident.Hold();
        victim.Thaw();
    }

    private static async Task LoseMachine(Incident incident)
    {
        var victim = incident.PickVictim();
        victim.Freeze(Parts.All);
        await incident.Hold();
        await victim.Kill(Parts.All);
        await incident.Start(victim);
    }

    private static async Task LoseData(Incident incident)
    {
        var victim = incident.PickVictim();
        await victim.Kill(Parts.All);
        Directory.Delete(victim.Data, recursive: true);
        await incident.Hold();
        await incident.Start(victim);
    }

    /// <summary>The delays let the later kills hit a failover at any of its steps.</summary>
    private static async Task LoseMajority(Incident incident)
    {
        Machine[] victims = [incident.Primary, .. incident.Standbys.Take(incident.Random.Next(1, 3))];
        foreach (var victim in victims)
        {
            incident.Note($"kills {victim.Name}");
            await victim.Kill(Parts.All);
            await incident.Wait(0, 4);
        }

        incident.Random.Shuffle(victims);
        foreach (var victim in victims)
            await incident.Start(victim);
    }

    private static async Task BreakReplication(Incident incident)
    {
        Array.ForEach(incident.Standbys, standby => standby.BreakReplication());
        await incident.Hold();
        // It may be refused, or succeed if nothing has been committed without the standbys. Neither may lose a commit.
        await incident.TrySwitchover();
        await incident.Wait(0, 4);
        Array.ForEach(incident.Standbys, standby => standby.SetPassword(Deployment.Password));
    }

    /// <summary>The other standby receives commits that are never acknowledged, and must be rewound unless it is promoted.</summary>
    private static async Task Diverge(Incident incident)
    {
        var behind = incident.Standbys[0];
        behind.Freeze(Parts.WalReceiver);
        await incident.Wait(0.2, 2);
        await incident.Primary.Kill(Parts.All);
        // Otherwise it would read the missing WAL from its socket.
        behind.Disconnect();
        await incident.Hold();
        await incident.Start(incident.Primary);
    }

    private static async Task SlowRecovery(Incident incident)
    {
        var victim = incident.PickVictim();
        await File.WriteAllTextAsync(victim.Data + Deployment.SlowRecoverySuffix, "");
        await victim.Kill(Parts.Server);
        await incident.Hold();
        File.Delete(victim.Data + Deployment.SlowRecoverySuffix);
    }

    private static async Task Switchover(Incident incident)
    {
        await incident.Until(incident.TrySwitchover);
        await incident.AwaitCommit(incident.Standbys[0]);
    }
}
