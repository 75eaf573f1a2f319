using System.Collections.Concurrent;

namespace Failover.Storage;

/// <summary>A thread that runs slow disk work in order, so that it cannot starve the thread pool.</summary>
internal sealed class Worker : IDisposable
{
    private readonly BlockingCollection<(Action Work, Action<Exception?> Ended)> _jobs = [];
    private readonly Thread _thread;

    public Worker(string name)
    {
        _thread = new Thread(RunAll) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <param name="ended">Called on the worker's thread with what <paramref name="work"/> threw, if anything.</param>
    public void Run(Action work, Action<Exception?> ended) => _jobs.Add((work, ended));

    /// <summary>Waits for all jobs.</summary>
    public void Dispose()
    {
        _jobs.CompleteAdding();
        _thread.Join();
    }

    private void RunAll()
    {
        while (RunNext()) { }
    }

    /// <summary>A method of its own, so that a finished job's snapshot is not referenced while the thread waits.</summary>
    private bool RunNext()
    {
        if (!_jobs.TryTake(out var job, Timeout.Infinite))
            return false;
        Exception? failure = null;
        try
        {
            job.Work();
        }
        catch (Exception e)
        {
            failure = e;
        }
        job.Ended(failure);
        return true;
    }
}
