using System.Diagnostics;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>How much the primary's resident memory grows for each key.</summary>
internal static class FootprintTable
{
    private const int Keys = 2_000_000;

    public static async Task Print(CancellationToken stop)
    {
        Console.WriteLine($"\nFootprint, {Keys:N0} keys with 100-byte values\n");
        Console.WriteLine("| system | empty | loaded | per key |\n| :--- | ---: | ---: | ---: |");
        await using (var ours = new Ours(speaksRedis: true))
            await Print("ours", ours, ours.Port, stop);
        await using var redis = new RedisPair(RedisPair.Always);
        await Print("Redis", redis, redis.Port, stop);
    }

    private static async Task Print(string name, Contestant system, Func<int, int> portOf, CancellationToken stop)
    {
        var primary = await system.Start(stop);
        using var process = Process.GetProcessById(system.Processes[primary]);
        var empty = process.WorkingSet64;
        new LoadGenerator(Workload.All[0] with { Keys = Keys, Depth = 100 }, portOf(primary)).Run(TimeSpan.Zero);
        process.Refresh();
        var loaded = process.WorkingSet64;
        Console.WriteLine($"| {name} | {empty / 1e6:0} MB | {loaded / 1e6:0} MB | {(loaded - empty) / Keys} bytes |");
    }
}
