using System.Runtime.InteropServices;

namespace Failover.Client.Api;

/// <summary>Waits for changes of standard input and output that .NET does not report.</summary>
internal static partial class StandardStreams
{
    private const int Input = 0;
    private const int Output = 1;
    private const short Readable = 0x1; // POLLIN
    private const short Closed = 0x8 | 0x10; // POLLERR | POLLHUP
    private const int PollTimeoutMs = 100;

    /// <summary>Blocks until standard input is readable.</summary>
    /// <returns>False if the wait was cancelled.</returns>
    public static bool WaitForInput(CancellationToken cancel) =>
        OperatingSystem.IsWindows() ? !cancel.IsCancellationRequested : Wait(Input, Readable, cancel) != 0;

    /// <summary>Blocks until standard output has no reader. .NET ignores SIGPIPE and EPIPE, so writes never show it.</summary>
    /// <returns>False if the wait was cancelled, or the platform cannot tell.</returns>
    public static bool WaitForClosedOutput(CancellationToken cancel) =>
        !OperatingSystem.IsWindows() && (Wait(Output, 0, cancel) & Closed) != 0;

    private static short Wait(int file, short events, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            var watched = new Watched { File = file, Events = events };
            // Input that arrives after the cancellation belongs to the next reader, such as the console's prompt.
            if (Poll(ref watched, 1, PollTimeoutMs) > 0 && !cancel.IsCancellationRequested)
                return watched.Seen;
        }

        return 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref Watched file, nuint count, int timeoutMs);

    /// <summary><c>struct pollfd</c>.</summary>
    private struct Watched
    {
        public int File;
        public short Events;
        public short Seen;
    }
}
