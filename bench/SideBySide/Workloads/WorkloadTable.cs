using System.Net;
using Failover.Bench.SideBySide.Contestants;
using Failover.Fixtures;
using Failover.Formation;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Compares us with Redis on every workload. Both acknowledge a write once two copies have it.</summary>
internal static class WorkloadTable
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(0.5);

    public static async Task Print(Measure measure, int rounds, string only, CancellationToken stop)
    {
        var onDisk = measure != Measure.Memory;
        using var tls = measure == Measure.Tls ? new FormationTls() : null;
        await using var ours = new Ours(
            speaksRedis: true,
            [
                "--set",
                $"failover.replication.durability={(onDisk ? "disk" : "memory")}",
                "--partitions",
                measure == Measure.Partitions ? "16" : "1",
                .. tls?.UpOptions ?? [],
            ]
        );
        await using var redis = new RedisPair(onDisk ? RedisPair.Always : RedisPair.InMemory) { Tls = tls };
        var primary = await ours.Start(stop);
        var (ourPort, theirPort) = (ours.Port(primary), redis.Port(await redis.Start(stop)));
        var warmUp = new LoadGenerator(Workload.All[0], ourPort);
        await JitWarmUp.Run(ours.Processes, () => Task.Run(() => warmUp.Run(2 * Round), stop));
        new LoadGenerator(Workload.All[0], theirPort).Run(Round);

        foreach (var port in measure == Measure.Commands ? [ourPort, theirPort] : (int[])[])
        {
            using var server = await RedisConversation.With(new IPEndPoint(IPAddress.Loopback, port));
            await CommandFamilies.Load(server);
        }

        Console.WriteLine($"\n{measure}, {rounds} rounds, {await redis.Version(stop)}\n");
        Console.WriteLine("| workload | ours, ops/s | p99 | Redis, ops/s | p99 | ratio | generator CPU |");
        Console.WriteLine("| :--- | ---: | ---: | ---: | ---: | ---: | ---: |");
        var workloads = measure switch
        {
            Measure.Tls => Workload.WithTls,
            Measure.Partitions => Workload.WithPartitions,
            Measure.Commands => CommandFamilies.All,
            _ => Workload.All,
        };
        foreach (var workload in workloads.Where(w => w.Name.Contains(only, StringComparison.OrdinalIgnoreCase)))
        {
            var (us, them) = (
                new LoadGenerator(workload, workload.IsAtStandby ? ours.Port(ours.StandbyOf(primary)) : ourPort),
                new LoadGenerator(workload, theirPort, Wait(workload, onDisk))
            );
            us.Run(2 * Round);
            them.Run(TimeSpan.Zero);
            // Alternating spreads the machine's noise over both.
            var results = new (Throughput Ours, Throughput Theirs)[rounds];
            for (var round = 0; round < rounds; round++)
            {
                stop.ThrowIfCancellationRequested();
                results[round] = (us.Run(Round), them.Run(Round));
            }

            var (a, b) = (Median(results.Select(r => r.Ours)), Median(results.Select(r => r.Theirs)));
            Console.WriteLine(
                $"| {workload.Name} | {Cells(a)} | {Cells(b)} | {a.PerSecond / b.PerSecond:0.00} | {a.GeneratorCpu:0%} / {b.GeneratorCpu:0%} |"
            );
        }

        Throughput Median(IEnumerable<Throughput> all) => all.OrderBy(t => t.PerSecond).ElementAt((rounds - 1) / 2);
    }

    /// <summary>Without other traffic a replica reports its fsync only once a second, so a single connection uses the weaker WAIT.</summary>
    private static string[][] Wait(Workload workload, bool onDisk) =>
        !workload.Writes ? []
        : onDisk && workload.Connections > 1
            ?
            [
                ["WAITAOF", "1", "1", "0"],
            ]
        :
        [
            ["WAIT", "1", "0"],
        ];

    private static string Cells(Throughput t) => $"{t.PerSecond:N0} | {t.P99.TotalMilliseconds:0.00} ms";
}
