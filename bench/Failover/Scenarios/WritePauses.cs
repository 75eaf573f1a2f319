using System.Diagnostics;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Adds to a row how long writes pause beside some bulk work.</summary>
internal sealed class WritePauses(WriterCrowd crowd, List<(string Name, string Value)> columns, List<string> broken)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(20);

    public async Task Beside(string what, Func<Task> work)
    {
        await crowd.More(100, Stage.Timeout);
        var start = Stopwatch.GetTimestamp();
        await work();
        var end = Stopwatch.GetTimestamp();
        await crowd.More(10, Stage.Timeout);
        var pause = crowd.MaxPause(start, end);
        columns.Add(($"beside {what}", $"{Row.Ms(pause)} of {Row.Ms(Stopwatch.GetElapsedTime(start, end))}"));
        if (pause > MaxPause)
            broken.Add($"beside {what} no write was acknowledged for {Row.Ms(pause)}");
    }
}
