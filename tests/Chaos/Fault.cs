using System.Net.Http.Json;

namespace Failover.Chaos;

/// <summary>The nodes whose clients may see broken connections during a fault.</summary>
internal enum Victim
{
    None,
    Primary,
    Standby,
    Monitor,
    All,
}

/// <param name="Inject">Causes the fault and repairs it, while the workloads run.</param>
internal sealed record Fault(string Name, string Description, Victim Victim, Func<Incident, Task> Inject)
{
    /// <summary>To add a fault, add an entry.</summary>
    public static ImmutableArray<Fault> All { get; } =
    [
        new("kill-primary", "SIGKILL of the primary", Victim.Primary, KillPrimary),
        new("kill-standby", "SIGKILL of the standby", Victim.Standby, KillAndRestart),
        new("kill-monitor", "SIGKILL of the Monitor's node", Victim.Monitor, KillAndRestart),
        new("freeze-primary", "SIGSTOP of the primary until its successor serves", Victim.Primary, Freeze),
        new("freeze-standby", "SIGSTOP of the standby until the primary serves alone", Victim.Standby, Freeze),
        new("switchover", "a planned change of the primary", Victim.None, SwitchOver),
        new("leave", "the primary leaves the cluster, exits and is started again", Victim.Primary, Leave),
        new("blackout", "SIGKILL of all nodes at once", Victim.All, Blackout),
        new("wipe-primary", "the primary is killed and restarts with an empty disk", Victim.Primary, Wipe),
    ];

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
        await incident.StartFormation();
        incident.ExpectBrokenConnections();
    }

    private static async Task Wipe(Incident incident)
    {
        var node = incident.Victims.Single();
        await incident.KillVictims();
        await incident.ServeWithoutVictim();
        Directory.Delete(Path.Combine(incident.Formation.Directory, node), recursive: true);
        await incident.Formation.StartNode(node);
    }
}
