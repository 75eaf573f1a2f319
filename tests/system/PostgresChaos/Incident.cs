using System.Net.Http.Json;

namespace Failover.PostgresChaos;

/// <summary>One injection of a fault: the roles before it, its random choices, and the steps that faults share.</summary>
internal sealed class Incident(
    Deployment deployment,
    Inspector inspector,
    Ledger ledger,
    Machine primary,
    Random random,
    Action<string> note,
    CancellationToken interrupted
)
{
    public ImmutableArray<Machine> Machines => deployment.Machines;

    public Machine Primary => primary;

    /// <summary>In random order.</summary>
    public Machine[] Standbys { get; } =
    [.. deployment.Machines.Where(machine => machine != primary).OrderBy(_ => random.Next())];

    public Random Random => random;

    public Ledger Ledger => ledger;

    public void Note(string step) => note(step);

    /// <summary>The primary, two times in three.</summary>
    public Machine PickVictim()
    {
        var victim = random.Next(3) == 0 ? Standbys[0] : primary;
        note($"hits {victim.Name}, {(victim == primary ? "the primary" : "a standby")}");
        return victim;
    }

    /// <summary>
    /// Lets a fault last that the database must survive. One time in three it ends within a failover. Otherwise it lasts until the
    /// database has shown that it serves despite the fault.
    /// </summary>
    public async Task Hold()
    {
        var isBrief = random.Next(3) == 0;
        await (isBrief ? Wait(0.1, 3) : Wait(5, 10));
        if (!isBrief)
            await inspector.AwaitCommit(Machines);
    }

    public Task Wait(double minSeconds, double maxSeconds) =>
        Task.Delay(TimeSpan.FromSeconds(double.Lerp(minSeconds, maxSeconds, random.NextDouble())), interrupted);

    public Task Until(Func<Task<string?>> check) => inspector.Until(check);

    public Task AwaitCommit(Machine server) => inspector.AwaitCommit(server);

    public Task Start(Machine machine)
    {
        note($"starts the node {machine.Name}");
        return deployment.Formation.StartNode(machine.Name);
    }

    /// <summary>Requests a switchover to the first of <see cref="Standbys"/>.</summary>
    /// <returns>The refusal, or null.</returns>
    public async Task<string?> TrySwitchover()
    {
        var formation = deployment.Formation;
        using var response = await formation.Http.PostAsJsonAsync(
            $"{formation.Node(primary.Name).Http}/switchover",
            new { to = Standbys[0].Name }
        );
        var refusal = response.IsSuccessStatusCode
            ? null
            : $"a switchover to {Standbys[0].Name} is refused: {await response.Content.ReadAsStringAsync()}";
        note(refusal ?? $"switches over to {Standbys[0].Name}");
        return refusal;
    }
}
