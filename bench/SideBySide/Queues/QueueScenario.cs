using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Queues;

/// <summary>Runs job queue frameworks against one system, all at the same time, while its primary is killed and frozen.</summary>
/// <param name="Jobs">Per framework.</param>
/// <param name="Faults">This many kills, and as many freezes.</param>
internal sealed record QueueScenario(IReadOnlyList<Framework> Frameworks, int Jobs, int Faults)
{
    /// <summary>Each fault has an equal share of the jobs, enqueued over this time.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(10);

    /// <summary>Longer than the clients' timeouts, so that they have to find the successor.</summary>
    private static readonly TimeSpan Frozen = TimeSpan.FromSeconds(4);

    public int Rounds => Math.Max(1, 2 * Faults);

    /// <param name="directory">Receives a directory for each framework.</param>
    /// <returns>In the order of <see cref="Frameworks"/>.</returns>
    public async Task<Outcome[]> Run(ISentinelSystem system, string directory, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var applications = new List<Application>();
        try
        {
            limit.CancelAfter(TimeSpan.FromMinutes(5));
            await system.Start(limit.Token);
            foreach (var each in Frameworks)
                applications.Add(await Application.Start(each, Path.Combine(directory, each.Name), system.Sentinels));
            var streams = applications.Select(application => new JobStream(application)).ToArray();
            limit.CancelAfter(TimeSpan.FromMinutes(1));
            await Task.WhenAll(streams.Select(stream => stream.WarmUp(limit.Token)));

            for (var round = 0; round < Rounds; round++)
            {
                limit.CancelAfter(TimeSpan.FromMinutes(3));
                var jobs = (Jobs + round) / Rounds;
                var fault = Faults > 0 ? Inject(system, freeze: round % 2 == 0, limit.Token) : Task.CompletedTask;
                await Task.WhenAll([fault, .. streams.Select(stream => stream.Produce(jobs, Round, limit.Token))]);
            }

            limit.CancelAfter(TimeSpan.FromMinutes(4));
            return await Task.WhenAll(streams.Select(stream => stream.Drain(limit.Token)));
        }
        finally
        {
            foreach (var application in applications)
                await application.DisposeAsync();
        }
    }

    private static async Task Inject(ISentinelSystem system, bool freeze, CancellationToken stop)
    {
        // At random, so that faults do not always fall on the same point between two jobs.
        await Task.Delay(TimeSpan.FromSeconds(2 + Random.Shared.NextDouble()), stop);
        var primary = await system.InSync(stop);
        var (pid, clock) = (system.Processes[primary], Stopwatch.StartNew());
        if (freeze)
        {
            ProcessSignal.Freeze(pid);
            await Task.WhenAll(system.Replaced(primary, stop), Task.Delay(Frozen, stop));
            ProcessSignal.Thaw(pid);
        }
        else
        {
            ProcessSignal.Kill(pid);
            await system.Replaced(primary, stop);
            await system.Restart(primary);
        }
        await system.InSync(stop);
        Console.Error.WriteLine(
            $"{(freeze ? "freeze" : "kill")}: in sync again after {clock.Elapsed.TotalSeconds:0.0} s"
        );
    }
}
