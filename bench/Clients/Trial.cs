namespace Failover.Bench.Clients;

/// <summary>All clients at once, against one fault of a new formation.</summary>
internal static class Trial
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How long all probes must work before the fault, and at the end.</summary>
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(1.5);

    /// <returns>The time that each probe took to recover.</returns>
    public static async Task<Dictionary<Probe, TimeSpan>> Run(
        ClientPrograms programs,
        Fault fault,
        bool isCluster,
        CancellationToken stop
    )
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            if (await TryRun(programs, fault, isCluster, stop) is not { } recovery)
                continue;
            var (slowest, time) = recovery.MaxBy(probe => probe.Value);
            Console.WriteLine($"{fault}: the slowest took {time.TotalSeconds:0.0} s, {slowest}");
            return recovery;
        }

        throw new InvalidOperationException("the primary keeps moving before the fault: the machine is too busy");
    }

    /// <returns>Null if the primary moved while the clients started, so that they have the addresses in the wrong order.</returns>
    private static async Task<Dictionary<Probe, TimeSpan>?> TryRun(
        ClientPrograms programs,
        Fault fault,
        bool isCluster,
        CancellationToken stop
    )
    {
        var successes = new Successes();
        await using var nodes = new Nodes(fault, isCluster);
        await nodes.Settled(StartTimeout, stop);

        await using var others = programs.Start(nodes.Redis, isCluster, successes);
        await using var dotnet = new DotNetClients(successes);
        await dotnet.Start(nodes, isCluster).WaitAsync(StartTimeout, stop);
        if (await UntilSteady(successes, StartTimeout, stop) is [_, ..] stalled)
            throw new TimeoutException($"before the fault, these did not work: {string.Join(", ", stalled)}");

        var primary = nodes.Redis[0];
        await nodes.Settled(StartTimeout, stop);
        if (nodes.Redis[0] != primary)
            return null;

        var failedAt = successes.Now;
        nodes.FailPrimary();
        await UntilSteady(successes, RecoveryTable.Limit * 1.5, stop);
        return successes.RecoveryAfter(failedAt);
    }

    /// <returns>The probes that are not steady when the time is up.</returns>
    private static async Task<List<Probe>> UntilSteady(Successes successes, TimeSpan timeout, CancellationToken stop)
    {
        for (var start = successes.Now; ; await Task.Delay(100, stop))
        {
            var elapsed = successes.Now - start;
            var unsteady = successes.RecoveryAfter(start).Where(probe => elapsed - probe.Value < Steady).ToList();
            if (unsteady is [] || elapsed > timeout)
                return unsteady.ConvertAll(probe => probe.Key);
        }
    }
}
