namespace Failover.Formation;

/// <summary>Runs inside a node, and blocks its thread pool until the pool grows.</summary>
/// <remarks>It communicates through directories in the node's working directory, which needs no file descriptor.</remarks>
public static class PoolStarvation
{
    /// <summary>Created by the test to start the fault.</summary>
    public const string Requested = "starvation-requested";

    /// <summary>Created once the runtime and the node's watchdog have had time to react.</summary>
    public const string Starved = "starved";

    /// <summary>Created once the pool has grown.</summary>
    public const string Grown = "grown";

    private static readonly TimeSpan ReactionTime = TimeSpan.FromSeconds(3);

    /// <summary>The shell command that loads the fault into a node.</summary>
    public static string Install => $"export DOTNET_STARTUP_HOOKS='{typeof(PoolStarvation).Assembly.Location}'";

    internal static void Run()
    {
        SpinWait.SpinUntil(() => Directory.Exists(Requested));
        var release = new TaskCompletionSource();
        var threads = ThreadPool.ThreadCount + 1;
        using var blocked = new CountdownEvent(threads);
        for (var thread = 0; thread < threads; thread++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                blocked.Signal();
                release.Task.Wait();
            });
        }

        Thread.Sleep(ReactionTime);
        Directory.CreateDirectory(Starved);
        blocked.Wait();
        release.SetResult();
        Directory.CreateDirectory(Grown);
    }
}
