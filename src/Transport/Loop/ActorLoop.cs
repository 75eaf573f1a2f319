using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;

namespace Failover.Transport.Loop;

/// <summary>
/// An event loop: one thread that waits for sockets, posted work and a timer in a single system call. Actors on this
/// loop handle a message in the turn that reads it.
/// </summary>
/// <remarks>
/// Any thread may post work; sockets and the timer are used only on the loop. A turn runs the timer if it is due, a
/// bounded amount of work, and one callback per ready socket, so none of the three starves the others.
/// </remarks>
internal sealed class ActorLoop : IDisposable
{
    private const int WorkPerTurn = 256;
    private static readonly TimeSpan WorkTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxDeferral = TimeSpan.FromMicroseconds(200);
    private static readonly TimeSpan MaxSleep = TimeSpan.FromMinutes(1);

    private readonly Action<Exception> _onFailure;
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _work = new();
    private readonly Queue<Action> _batched = new();
    private readonly Queue<Action> _sends = new();
    private readonly Queue<Action> _afterSends = new();
    private readonly Queue<Action> _whenIdle = new();
    private readonly TimeProvider _time;
    private readonly SocketPoller _sockets = SocketPoller.Create();
    private readonly Thread _thread;
    private Action? _alarm;
    private long _alarmAt = long.MaxValue;
    private long _deferredAt;
    private int _asleep;
    private volatile bool _stopping;
    private volatile bool _stopped;

    /// <param name="onFailure">Receives exceptions from work items and socket callbacks; the loop continues.</param>
    /// <param name="time">Limits the wait of <see cref="WhenIdle"/>.</param>
    public ActorLoop(string name, Action<Exception> onFailure, TimeProvider? time = null)
    {
        (_onFailure, _time) = (onFailure, time ?? TimeProvider.System);
        _thread = new Thread(Run)
        {
            IsBackground = true,
            Name = name,
            Priority = ThreadPriority.AboveNormal,
        };
        _thread.Start();
    }

    private bool HasWork => !_work.IsEmpty || _batched.Count + _sends.Count + _afterSends.Count > 0;

    private bool IsIdle => !HasWork && _whenIdle.Count == 0;

    /// <summary>Whether the caller is on the loop's thread.</summary>
    public bool IsCurrent => Thread.CurrentThread == _thread;

    /// <summary>Runs <paramref name="work"/> on the loop's thread; on the thread pool once the loop has ended.</summary>
    public void Execute(IThreadPoolWorkItem work)
    {
        _work.Enqueue(work);
        // The exchange is also a fence: either this thread sees the loop asleep or stopped, or the loop sees the work.
        if (Interlocked.Exchange(ref _asleep, 0) != 0)
            _sockets.Wake();
        if (_stopped)
            MoveWorkToThreadPool();
    }

    /// <inheritdoc cref="Execute"/>
    public void Post(Action action) => Execute(new Posted(action));

    /// <summary>Runs an action after the work of this turn, so that it finds all requests that were ready.</summary>
    public void Batch(Action action) => Defer(_batched, action);

    /// <summary>Runs an action after this turn's batches, but before the work that they post: peers are served before clients.</summary>
    public void AfterBatch(Action action) => Defer(_sends, action);

    /// <summary>Runs an action right after those of <see cref="AfterBatch"/>.</summary>
    public void AfterSends(Action action) => Defer(_afterSends, action);

    /// <summary>
    /// Runs an action once the loop has no work left, even after polling its sockets. A busy loop runs it after its first
    /// sends beyond <see cref="MaxDeferral"/>.
    /// </summary>
    public void WhenIdle(Action action)
    {
        if (IsCurrent && _whenIdle.Count == 0)
            _deferredAt = _time.GetTimestamp();
        Defer(_whenIdle, action);
    }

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

    /// <summary>Sets the one-shot timer, replacing the previous one; null cancels it. Call it on the loop.</summary>
    public void Alarm(TimeSpan? within, Action? due = null)
    {
        _alarm = due;
        _alarmAt = within is { } time
            ? Stopwatch.GetTimestamp() + (long)(time.TotalSeconds * Stopwatch.Frequency)
            : long.MaxValue;
    }

    /// <inheritdoc cref="SocketPoller.Watch"/>
    public void Watch(Socket socket, Action onReadable) => _sockets.Watch(socket, onReadable);

    /// <inheritdoc cref="SocketPoller.WatchCapacity"/>
    public void WatchCapacity(Socket socket, Action onWritable) => _sockets.WatchCapacity(socket, onWritable);

    public void Unwatch(Socket socket) => _sockets.Unwatch(socket);

    /// <summary>Stops the loop once its queue is empty, without waiting.</summary>
    public void Dispose()
    {
        _stopping = true;
        if (Interlocked.Exchange(ref _asleep, 0) != 0)
            _sockets.Wake();
    }

    private void Run()
    {
        while (true)
        {
            RunAlarm();
            RunWork();
            RunAll(_batched);
            RunSends();
            RunWork();
            RunSends();
            if (_stopping && IsIdle)
                break;
            Wait();
            if (!HasWork)
                RunAll(_whenIdle);
        }

        _stopped = true;
        MoveWorkToThreadPool();
        _sockets.Dispose();
    }

    private void RunSends()
    {
        RunAll(_sends);
        RunAll(_afterSends);
        if (_whenIdle.Count > 0 && _time.GetElapsedTime(_deferredAt) >= MaxDeferral)
            RunAll(_whenIdle);
    }

    private void Defer(Queue<Action> phase, Action action)
    {
        if (IsCurrent)
            phase.Enqueue(action);
        else
            Post(action);
    }

    /// <summary>Actions that are added meanwhile wait for the next turn.</summary>
    private void RunAll(Queue<Action> phase)
    {
        for (var left = phase.Count; left > 0; left--)
        {
            try
            {
                phase.Dequeue()();
            }
            catch (Exception e)
            {
                _onFailure(e);
            }
        }
    }

    private void RunWork()
    {
        if (_work.IsEmpty)
            return;
        var start = Stopwatch.GetTimestamp();
        for (
            var left = WorkPerTurn;
            left > 0 && Stopwatch.GetElapsedTime(start) < WorkTime && _work.TryDequeue(out var work);
            left--
        )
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

    private TimeSpan MaxWait()
    {
        if (!IsIdle || _stopping)
            return TimeSpan.Zero;
        if (_alarmAt == long.MaxValue)
            return MaxSleep;
        var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), _alarmAt);
        return left < TimeSpan.Zero ? TimeSpan.Zero
            : left < MaxSleep ? left
            : MaxSleep;
    }

    private void Wait()
    {
        // Set before the last check of the queue, so that later work wakes this thread.
        Interlocked.Exchange(ref _asleep, 1);
        var timeout = MaxWait();
        // Rounded up to the kernel's milliseconds, to avoid waking too early.
        _sockets.Wait((int)Math.Ceiling(timeout.TotalMilliseconds));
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

    private void MoveWorkToThreadPool()
    {
        while (_work.TryDequeue(out var work))
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    private sealed class Posted(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
