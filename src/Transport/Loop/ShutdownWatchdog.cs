using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Failover.Transport.Loop;

/// <summary>
/// A watchdog that kills the process if shutdown takes too long or the thread pool stalls. It works when resources
/// are exhausted or the log pipe is full. Its checks of the pool also drive the <see cref="ThreadPoolLimit"/>.
/// </summary>
/// <remarks>Inactive when the node is embedded in another program. Thread-safe.</remarks>
internal static partial class ShutdownWatchdog
{
    /// <summary>The time allowed for the rest of the shutdown.</summary>
    public static readonly TimeSpan Rest = TimeSpan.FromSeconds(8);

    /// <summary>Consecutive checks without a response from the thread pool.</summary>
    private const int MaxMissedChecks = 60;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static long _endsAt = long.MaxValue;
    private static int _unanswered;
    private static volatile bool _isStarted;

    /// <summary>The time allowed for switchovers, handlers and requests in flight.</summary>
    public static TimeSpan Orderly => TimeSpan.FromSeconds(75) + Extension;

    /// <summary>Added to <see cref="Orderly"/> for a node whose settings allow a longer handover.</summary>
    public static TimeSpan Extension { get; set; }

    public static void Start()
    {
        // Bound now, because file descriptors may be exhausted later.
        Marshal.PrelinkAll(typeof(ShutdownWatchdog));
        _isStarted = true;
        var pool = ThreadPoolLimit.Start();
        new Thread(() => Watch(pool))
        {
            Name = "failover-end",
            IsBackground = true,
            Priority = ThreadPriority.AboveNormal,
        }.Start();
    }

    /// <summary>Sets the deadline for the process to exit.</summary>
    public static void EndWithin(TimeSpan limit) =>
        Volatile.Write(ref _endsAt, Environment.TickCount64 + (long)limit.TotalMilliseconds);

    /// <summary>Cancels the deadline.</summary>
    public static void CallOff() => Volatile.Write(ref _endsAt, long.MaxValue);

    private static void Watch(ThreadPoolLimit? pool)
    {
        while (Environment.TickCount64 < Volatile.Read(ref _endsAt) && _unanswered < MaxMissedChecks)
        {
            if (Interlocked.Increment(ref _unanswered) == 1)
                ThreadPool.UnsafeQueueUserWorkItem(static _ => Volatile.Write(ref _unanswered, 0), null);
            Thread.Sleep(CheckInterval);
            pool?.Update(isStarved: Volatile.Read(ref _unanswered) > 0);
        }

        End(
            _unanswered < MaxMissedChecks
                ? "error: the node did not shut down in time: terminating the process\n"u8
                : "error: the node has stopped making progress: terminating the process\n"u8
        );
    }

    /// <summary>Exits immediately: a failover is faster than a switchover from a degraded node.</summary>
    public static void End(ReadOnlySpan<byte> message)
    {
        if (!_isStarted)
            return;
        if (OperatingSystem.IsWindows())
            Process.GetCurrentProcess().Kill();
        // Writing to a full pipe would block.
        var error = new PollDescriptor(Descriptor: 2, Writable, 0);
        if (Poll(ref error, 1, 0) == 1 && error.Found == Writable)
            Write(error.Descriptor, message, message.Length);
        Exit(1);
    }

    [StructLayout(LayoutKind.Sequential)]
    private record struct PollDescriptor(int Descriptor, short For, short Found);

    private const short Writable = 4;

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollDescriptor descriptor, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint length);

    /// <summary>Skips exit handlers and buffer flushes.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
