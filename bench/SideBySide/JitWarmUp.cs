using System.Globalization;

namespace Failover.Bench.SideBySide;

/// <summary>Runs a load until the JIT compiler is nearly idle. How long that takes depends on the machine and the load.</summary>
internal static class JitWarmUp
{
    /// <summary>Of one core, for all processes together. Compilation never stops, because background work keeps becoming hot.</summary>
    private const double IdleShare = 0.1;

    /// <summary>The compiler also pauses while it counts calls, so one idle window is not enough.</summary>
    private const int IdleWindows = 2;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    /// <summary>Watches the servers and this process, which runs the clients.</summary>
    /// <param name="load">Runs the load for about a second.</param>
    public static Task Run(IReadOnlyList<int> servers, Func<Task> load) =>
        Run(() => CompilerTime([.. servers, Environment.ProcessId]), load, TimeProvider.System);

    /// <exception cref="TimeoutException">The compiler stays busy.</exception>
    public static async Task Run(Func<TimeSpan> compilerTime, Func<Task> load, TimeProvider time)
    {
        var began = time.GetTimestamp();
        for (var idle = 0; idle < IdleWindows; )
        {
            if (time.GetElapsedTime(began) >= Limit)
                throw new TimeoutException($"the JIT compiler is still busy after {Limit.TotalMinutes} minutes");
            var (start, before) = (time.GetTimestamp(), compilerTime());
            while (time.GetElapsedTime(start) < Window)
                await load();
            // A thread that exits takes its time out of the sum.
            idle = (compilerTime() - before) / time.GetElapsedTime(start) is >= 0 and < IdleShare ? idle + 1 : 0;
        }
    }

    private static TimeSpan CompilerTime(int[] processes) =>
        TimeSpan.FromMicroseconds(
            processes.SelectMany(pid => Directory.GetDirectories($"/proc/{pid}/task")).Sum(CompilerNanoseconds) / 1000
        );

    private static long CompilerNanoseconds(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").StartsWith(".NET Tiered", StringComparison.Ordinal)
                ? long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture)
                : 0;
        }
        catch (IOException)
        {
            return 0; // The thread has exited.
        }
    }
}
