using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Failover.Transport.Loop;

/// <summary>
/// One thread that waits with one system call for all that its actors wait for: sockets that can be read, work from
/// other threads, the next deadline. Messages are handled in the turn that has read them, by the actors whose dispatcher this is.
/// </summary>
/// <remarks>
/// Work and posts may come from any thread; sockets are watched, and the alarm is set, on the loop's own. A turn is: the
/// alarm if it is due, work up to a bound, then one look at the sockets, each of which is read once: none of the three
/// starves the others. The thread is woken once for all that is posted while it sleeps.
/// </remarks>
internal sealed class ActorLoop : IDisposable
{
    private const int WorkPerTurn = 64;
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);

    private readonly Action<Exception> _onFailure;
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _work = new();
    private readonly SocketWait _sockets = SocketWait.Create();
    private readonly Socket _waker = CreateWaker();
    private readonly Thread _thread;
    private Action? _alarm;
    private long _alarmAt = long.MaxValue;
    private int _asleep;
    private volatile bool _ending;
    private volatile bool _ended;

    /// <param name="onFailure">Told of what is thrown by work, or at a socket, which must not end the loop.</param>
    public ActorLoop(string name, Action<Exception> onFailure)
    {
        _onFailure = onFailure;
        _sockets.Watch(_waker, ForgetWakes);
        _thread = new Thread(Run)
        {
            IsBackground = true,
            Name = name,
            Priority = ThreadPriority.AboveNormal,
        };
        _thread.Start();
    }

    /// <summary>Whether the caller is on the loop's thread.</summary>
    public bool IsCurrent => Thread.CurrentThread == _thread;

    /// <summary>Runs <paramref name="work"/> on the loop's thread; on the thread pool once the loop has ended.</summary>
    public void Execute(IThreadPoolWorkItem work)
    {
        _work.Enqueue(work);
        // The exchange is a fence as well: either this sees that the loop sleeps or has ended, or the loop sees the work.
        if (Interlocked.Exchange(ref _asleep, 0) != 0)
            Wake();
        if (_ended)
            PassOn();
    }

    /// <inheritdoc cref="Execute"/>
    public void Post(Action action) => Execute(new Posted(action));

    /// <summary>Runs <paramref name="action"/> on the loop's thread and waits until that is done.</summary>
    public void Run(Action action)
    {
        if (IsCurrent)
        {
            action();
            return;
        }

        using var done = new ManualResetEventSlim();
        Post(() =>
        {
            try
            {
                action();
            }
            finally
            {
                done.Set();
            }
        });
        done.Wait();
    }

    /// <summary>Runs <paramref name="due"/> once, then and no sooner. It replaces what was set before; null sets nothing. On the loop's thread.</summary>
    public void Alarm(TimeSpan? within, Action? due = null)
    {
        _alarm = due;
        _alarmAt = within is { } time
            ? Stopwatch.GetTimestamp() + (long)(time.TotalSeconds * Stopwatch.Frequency)
            : long.MaxValue;
    }

    /// <inheritdoc cref="SocketWait.Watch"/>
    public void Watch(Socket socket, Action onReadable) => _sockets.Watch(socket, onReadable);

    /// <inheritdoc cref="SocketWait.WatchRoom"/>
    public void WatchRoom(Socket socket, Action onRoom) => _sockets.WatchRoom(socket, onRoom);

    public void Unwatch(Socket socket) => _sockets.Unwatch(socket);

    /// <summary>Ends the loop when its work is done. Does not wait for that.</summary>
    public void Dispose()
    {
        _ending = true;
        if (Interlocked.Exchange(ref _asleep, 0) != 0)
            Wake();
    }

    private void Run()
    {
        while (true)
        {
            RunAlarm();
            RunWork();
            if (_ending && _work.IsEmpty)
                break;
            Wait();
        }

        _ended = true;
        PassOn();
        _sockets.Dispose();
        _waker.Dispose();
    }

    private void RunWork()
    {
        for (var left = WorkPerTurn; left > 0 && _work.TryDequeue(out var work); left--)
        {
            try
            {
                work.Execute();
            }
            catch (Exception e)
            {
                _onFailure(e);
            }
        }
    }

    private void RunAlarm()
    {
        if (Stopwatch.GetTimestamp() < _alarmAt)
            return;
        _alarmAt = long.MaxValue;
        _alarm?.Invoke();
    }

    private TimeSpan Patience()
    {
        if (!_work.IsEmpty || _ending)
            return TimeSpan.Zero;
        if (_alarmAt == long.MaxValue)
            return LongestSleep;
        var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), _alarmAt);
        return left < TimeSpan.Zero ? TimeSpan.Zero
            : left < LongestSleep ? left
            : LongestSleep;
    }

    private void Wait()
    {
        // Before the last look at the work: any that is added later wakes this thread.
        Interlocked.Exchange(ref _asleep, 1);
        var patience = Patience();
        // The kernel counts milliseconds: an alarm is rather late than looked for in vain.
        _sockets.Wait((int)Math.Ceiling(patience.TotalMilliseconds));
        Interlocked.Exchange(ref _asleep, 0);
        try
        {
            _sockets.Run();
        }
        catch (Exception e)
        {
            _onFailure(e);
        }
    }

    private void Wake()
    {
        try
        {
            _waker.Send([1], SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            // The loop has ended, and with it the need.
        }
    }

    private void ForgetWakes()
    {
        // One at most was sent for each sleep.
        Span<byte> wake = stackalloc byte[1];
        _waker.Receive(wake, SocketFlags.None, out _);
    }

    private void PassOn()
    {
        while (_work.TryDequeue(out var work))
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    /// <summary>A socket that is connected with itself: nobody else's packets arrive there.</summary>
    private static Socket CreateWaker()
    {
        // On Linux one without an address on any network, so that no firewall is in its way.
        var isLinux = OperatingSystem.IsLinux();
        var socket = isLinux
            ? new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified)
            : new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(
            isLinux
                ? new UnixDomainSocketEndPoint($"\0failover-{Guid.NewGuid()}")
                : new IPEndPoint(IPAddress.Loopback, 0)
        );
        socket.Connect(socket.LocalEndPoint!);
        socket.Blocking = false;
        return socket;
    }

    private sealed class Posted(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
