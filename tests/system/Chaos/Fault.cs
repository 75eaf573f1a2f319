using System.Net.Http.Json;

namespace Failover.Chaos;

/// <summary>The nodes whose clients may see broken connections during a fault.</summary>
internal enum Victim
{
    None,
    Primary,
    Standby,
    Monitor,
    AllButPrimary,
    All,
}

/// <param name="Inject">Causes the fault and repairs it, while the workloads run. Null for the faults that have their own clients.</param>
internal sealed record Fault(string Name, string Description, Victim Victim, Func<Incident, Task>? Inject)
{
    /// <summary>Long enough for the formation to act on a slow node.</summary>
    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(4);

    /// <summary>A node that has found no majority this long after its start sends its clients away.</summary>
    private static readonly TimeSpan RefusesClientsAfter = TimeSpan.FromSeconds(5);

    /// <summary>To add a fault, add an entry.</summary>
    public static ImmutableArray<Fault> All { get; } =
    [
        new("kill-primary", "SIGKILL of the primary", Victim.Primary, KillPrimary),
        new("kill-standby", "SIGKILL of the standby", Victim.Standby, KillAndRestart),
        new("kill-monitor", "SIGKILL of the Monitor's node", Victim.Monitor, KillAndRestart),
        new("freeze-primary", "SIGSTOP of the primary until its successor serves", Victim.Primary, Freeze),
        new("freeze-standby", "SIGSTOP of a standby until the primary serves without it", Victim.Standby, Freeze),
        new("switchover", "a planned change of the primary", Victim.None, SwitchOver),
        new("leave", "the primary leaves the cluster, exits and is started again", Victim.Primary, Leave),
        new("blackout", "SIGKILL of all nodes at once", Victim.All, Blackout),
        new("wipe-primary", "the primary is killed and restarts with an empty disk", Victim.Primary, Wipe),
        new(
            "cut-data-primary",
            "the primary's data connections stall while its heartbeats pass",
            Victim.Primary,
            CutData
        ),
        new(
            "cut-data-standby",
            "a standby's data connections stall while its heartbeats pass",
            Victim.Standby,
            CutData
        ),
        new(
            "lose-cut-primary",
            "the primary's data connections stall, and then its machine is lost",
            Victim.Primary,
            CutDataAndWipe
        ),
        new(LostWrites.Name, "the only copies of some writes are lost, and an operator accepts that", Victim.All, null),
        new("slow-disk-primary", "every sync of the primary takes 200 ms", Victim.Primary, SlowDisk),
        new("slow-disk-standby", "every sync of the standby takes 200 ms", Victim.Standby, SlowDisk),
        new("throttle-primary", "the primary runs for 10 ms in every 100", Victim.Primary, Throttle),
        new("throttle-standby", "the standby runs for 10 ms in every 100", Victim.Standby, Throttle),
        new("outage", "the primary is alone for longer than the request timeout", Victim.AllButPrimary, Outage),
        new("give-up", "blocked clients close their connections again and again", Victim.None, GiveUp),
        new("fill", "fill the memory, kill all nodes, wipe one, export and drain", Victim.All, null),
    ];

    /// <summary>
    /// The victim counts as slow for up to minutes afterwards, and hands over whenever it can. That would upset the roles that other
    /// faults expect, so these come last in a round.
    /// </summary>
    public bool Lingers => Inject == SlowDisk || Inject == Throttle;

    private static async Task KillPrimary(Incident incident)
    {
        (await incident.Formation.Run("kill-primary", "--partition", $"{incident.Partition}")).Succeeded();
        await incident.ServeWithoutVictim();
        await incident.Formation.StartNode(incident.Victims.Single());
        incident.ExpectBrokenConnections();
    }

    private static async Task KillAndRestart(Incident incident)
    {
        await incident.KillVictims();
        await incident.ServeWithoutVictim();
        await incident.Formation.StartNode(incident.Victims.Single());
    }

    private static async Task Freeze(Incident incident)
    {
        incident.Formation.Freeze(incident.Victims.Single());
        await incident.ServeWithoutVictim();
        incident.Formation.Thaw(incident.Victims.Single());
    }

    private static async Task SwitchOver(Incident incident)
    {
        using var response = await incident.Formation.Http.PostAsJsonAsync(
            $"{incident.Observer.Http}/switchover",
            new { partition = incident.Partition }
        );
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"a switchover was refused: {await response.Content.ReadAsStringAsync()}"
            );
        await incident.ExpectTakeover("switchover");
    }

    private static async Task Leave(Incident incident)
    {
        var (formation, node) = (incident.Formation, incident.Victims.Single());
        var departures = Departures();
        (await formation.Run("cluster", "leave", node)).Succeeded();
        await incident.ExpectTakeover("switchover");
        await formation.ProcessOf(node).WaitForExit();
        incident.Expect(Departures() > departures, $"{node} did not log that it left as requested");
        await formation.StartNode(node);

        int Departures() =>
            File.ReadLines(formation.LogFileOf(node))
                .Count(line => line.Contains("has left the cluster as requested", StringComparison.Ordinal));
    }

    private static async Task Blackout(Incident incident)
    {
        await incident.KillVictims();
        var restart = Restart();
        // After a fill, the data nodes may replay their logs for longer than that.
        await restart.WaitAsync(RefusesClientsAfter).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!restart.IsCompleted)
            await incident.Load.ExpectErrorsDuring(() => restart);
        await restart;
        incident.ExpectBrokenConnections();

        async Task Restart()
        {
            await incident.StartFormation();
            await incident.AwaitHealthy();
        }
    }

    private static async Task Wipe(Incident incident)
    {
        var node = incident.Victims.Single();
        await incident.KillVictims();
        await incident.ServeWithoutVictim();
        Directory.Delete(Path.Combine(incident.Formation.Directory, node), recursive: true);
        await incident.Formation.StartNode(node);
    }

    private static async Task CutData(Incident incident)
    {
        using (DataLinks.Cut(incident.Formation, incident.Victims.Single()))
            await incident.ServeWithoutVictim();
    }

    /// <summary>The loss falls before, between or after the standbys' timeouts.</summary>
    private static async Task CutDataAndWipe(Incident incident)
    {
        using (DataLinks.Cut(incident.Formation, incident.Victims.Single()))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(new Random(incident.Seed).Next(1_500)));
            await Wipe(incident);
        }
    }

    private static Task SlowDisk(Incident incident) => SlowDown(incident, Shortage.DiskSpeed);

    private static Task Throttle(Incident incident) => SlowDown(incident, Shortage.Processor);

    private static async Task SlowDown(Incident incident, string shortage)
    {
        var node = incident.Victims.Single();
        incident.AllowTakeoverFrom(node);
        await using (await Shortage.Begin(shortage, incident.Formation.ProcessOf(node).Id))
            await Task.WhenAll(Task.Delay(SlowFor), incident.Load.Writers.ProgressOfSurvivors(writes: 5));
    }

    private static async Task Outage(Incident incident)
    {
        var timeout = await incident.RequestTimeout();
        incident.AllowTakeoverFrom(incident.Observer.Name);
        await incident.Load.ExpectErrorsDuring(async () =>
        {
            await incident.KillVictims();
            // Starting the nodes makes the outage longer than that.
            await incident.Load.Pops.GiveUpQuicklyDuring(Task.Delay(timeout));
            await incident.Formation.StartNodes(incident.Victims);
            await incident.AwaitHealthy();
        });
    }

    private static Task GiveUp(Incident incident) => incident.Load.Pops.AbandonBlockedPops();
}
