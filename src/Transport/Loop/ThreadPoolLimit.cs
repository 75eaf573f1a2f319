namespace Failover.Transport.Loop;

/// <summary>
/// Limits the thread pool to the threads that it already has, unless it is starved. The runtime aborts the process if the
/// pool fails to start a thread, for example because no file descriptor is left.
/// </summary>
/// <remarks>Requires <c>System.Threading.ThreadPool.ThreadsToKeepAlive = -1</c>, so that idle threads need no replacement.</remarks>
internal sealed class ThreadPoolLimit
{
    /// <summary>Threads beyond the pool's minimum, for work that blocks briefly.</summary>
    private const int SpareThreads = 8;

    private readonly int _maxWorkers;
    private readonly int _maxIo;

    private ThreadPoolLimit() => ThreadPool.GetMaxThreads(out _maxWorkers, out _maxIo);

    /// <summary>Starts the pool's threads and applies the limit.</summary>
    /// <returns>Null if the runtime's configuration fixes the pool's minimum or maximum.</returns>
    public static ThreadPoolLimit? Start()
    {
        var limit = new ThreadPoolLimit();
        ThreadPool.GetMinThreads(out var minWorkers, out var minIo);
        var threads = minWorkers + SpareThreads;
        if (!limit.Set(limit._maxWorkers) || !ThreadPool.SetMinThreads(threads, minIo))
            return null;

        // The pool starts a thread only while the others are busy.
        var gate = new Lock();
        lock (gate)
        {
            for (var thread = 0; thread < threads; thread++)
                ThreadPool.QueueUserWorkItem(_ => gate.EnterScope().Dispose());
            SpinWait.SpinUntil(() => ThreadPool.ThreadCount >= threads);
        }

        // Only a lower maximum resets the number of threads that the pool runs at once.
        ThreadPool.SetMinThreads(minWorkers, minIo);
        limit.Set(minWorkers);
        limit.Update(isStarved: false);
        return limit;
    }

    /// <summary>Lifts the limit until the next call if the pool is starved and can grow.</summary>
    public void Update(bool isStarved) => Set(isStarved && CanStartThread() ? _maxWorkers : ThreadPool.ThreadCount);

    private bool Set(int workers) => ThreadPool.SetMaxThreads(workers, _maxIo);

    private static bool CanStartThread()
    {
        try
        {
            new Thread(static () => { }) { IsBackground = true }.Start();
            return true;
        }
        catch (Exception failed) when (failed is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }
}
