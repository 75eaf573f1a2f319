using System.Diagnostics;

namespace Failover.Formation;

/// <summary>Detects the exit of a process that another program has started.</summary>
/// <remarks><see cref="Process"/> waits until the parent has reaped it, which can take seconds in a container.</remarks>
public static class ProcessExit
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>False once the process has released its files, locks and sockets.</summary>
    public static bool IsRunning(int pid)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                // The state is that of the main thread, which can exit before the others.
                var status = File.ReadAllLines($"/proc/{pid}/status");
                return !(status.Contains("State:\tZ (zombie)") && status.Contains("Threads:\t1"));
            }

            using var process = Process.GetProcessById(pid);
            return !process.HasExited;
        }
        catch (Exception gone) when (gone is IOException or ArgumentException)
        {
            return false;
        }
    }

    /// <param name="timeout">One minute by default.</param>
    /// <exception cref="TimeoutException">The process is still running.</exception>
    public static async Task Wait(int pid, TimeSpan? timeout = null)
    {
        var waited = Stopwatch.StartNew();
        while (IsRunning(pid))
        {
            if (waited.Elapsed > (timeout ?? TimeSpan.FromMinutes(1)))
                throw new TimeoutException($"process {pid} has not exited");
            await Task.Delay(PollInterval);
        }
    }
}
