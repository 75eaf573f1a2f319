using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Failover.Transport.Loop;

/// <summary>
/// Ends the process when its own end takes too long, or when no work is done any more and a request to end would not be heard.
/// It needs no other thread, no lock, no file and no memory: a node that has run out of something, or whose log nobody reads, ends all the same.
/// </summary>
/// <remarks>Only the project's own programs start it; in any other it does nothing. Any thread may use it.</remarks>
internal static partial class EndGuard
{
    /// <summary>For handing over every role, and for the last requests.</summary>
    public static readonly TimeSpan Orderly = TimeSpan.FromSeconds(75);

    /// <summary>For what is left when no role and no client is.</summary>
    public static readonly TimeSpan Rest = TimeSpan.FromSeconds(8);

    /// <summary>So many times in a row the thread pool has not done a moment's work within a second.</summary>
    private const int StandsStillAfter = 60;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private static long _endsAt = long.MaxValue;
    private static int _unanswered;
    private static volatile bool _isStarted;

    public static void Start()
    {
        // Looked up now: later there may be no file to be had.
        Marshal.PrelinkAll(typeof(EndGuard));
        _isStarted = true;
        new Thread(Watch)
        {
            Name = "failover-end",
            IsBackground = true,
            Priority = ThreadPriority.AboveNormal,
        }.Start();
    }

    /// <summary>From now on the process has so long.</summary>
    public static void EndWithin(TimeSpan limit) =>
        Volatile.Write(ref _endsAt, Environment.TickCount64 + (long)limit.TotalMilliseconds);

    /// <summary>The node goes on.</summary>
    public static void CallOff() => Volatile.Write(ref _endsAt, long.MaxValue);

    private static void Watch()
    {
        while (Environment.TickCount64 < Volatile.Read(ref _endsAt) && _unanswered < StandsStillAfter)
        {
            if (Interlocked.Increment(ref _unanswered) == 1)
                ThreadPool.UnsafeQueueUserWorkItem(static _ => Volatile.Write(ref _unanswered, 0), null);
            Thread.Sleep(LookEvery);
        }

        End(
            _unanswered < StandsStillAfter
                ? "error: the node did not come to its end in time: the process is ended\n"u8
                : "error: no work is done here any more: the process is ended\n"u8
        );
    }

    /// <summary>At once, for a node that could only do a part of its work: another one takes over sooner than this one could hand over.</summary>
    public static void End(ReadOnlySpan<byte> lastWords)
    {
        if (!_isStarted)
            return;
        if (OperatingSystem.IsWindows())
            Process.GetCurrentProcess().Kill();
        // Only if somebody reads it.
        var error = new Waited(Descriptor: 2, ForRoom, 0);
        if (Poll(ref error, 1, 0) == 1 && error.Found == ForRoom)
            Write(error.Descriptor, lastWords, lastWords.Length);
        Exit(1);
    }

    [StructLayout(LayoutKind.Sequential)]
    private record struct Waited(int Descriptor, short For, short Found);

    private const short ForRoom = 4;

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref Waited descriptor, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint length);

    /// <summary>At once: nothing is flushed, and nobody is asked.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
