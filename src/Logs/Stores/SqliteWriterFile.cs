using System.Diagnostics;
using System.Globalization;

namespace Failover.Logs.Stores;

/// <summary>Names the process of the latest consumer, so that its successor can break the lock of a frozen one.</summary>
internal sealed partial class SqliteWriterFile(string path, ILogger log)
{
    private const string KernelLocks = "/proc/locks";

    public void Claim()
    {
        using var self = Process.GetCurrentProcess();
        File.WriteAllText(path, $"{self.Id} {self.StartTime:O}");
    }

    /// <summary>Kills the previous consumer, unless the lock is known to be another program's, such as a retention job's.</summary>
    public void KillIfLocking()
    {
        if (!File.Exists(path) || File.ReadAllText(path).Split(' ') is not [var id, var start])
            return;
        using var previous = Find(
            int.Parse(id, CultureInfo.InvariantCulture),
            DateTime.Parse(start, CultureInfo.InvariantCulture)
        );
        if (
            previous is null
            || (File.Exists(KernelLocks) && !File.ReadLines(KernelLocks).Any(line => IsWriteLockOf(id, line)))
        )
            return;
        LogKill(previous.Id);
        previous.Kill();
    }

    /// <summary>Only SQLite takes POSIX locks in a node; .NET uses <c>flock</c>.</summary>
    private static bool IsWriteLockOf(string process, string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, "POSIX", _, "WRITE", var holder, ..]
        && holder == process;

    /// <summary>Process ids are reused, so the start time must match too, within its precision.</summary>
    private static Process? Find(int id, DateTime start) =>
        Process
            .GetProcesses()
            .FirstOrDefault(process =>
                process.Id == id
                && id != Environment.ProcessId
                && (process.StartTime - start).Duration() < TimeSpan.FromSeconds(2)
            );

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "Killing process {ProcessId}, the previous consumer, because it keeps the store locked"
    )]
    private partial void LogKill(int processId);
}
