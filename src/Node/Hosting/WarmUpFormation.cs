using System.Runtime;
using System.Security.Cryptography;

namespace Failover.Node.Hosting;

/// <summary>
/// Two disposable nodes in this process, which serve <see cref="WarmUpLoad"/> before the real node starts (<c>failover.warm-up</c>).
/// The runtime optimizes only code that has run thousands of times.
/// </summary>
/// <remarks>They listen on loopback, with a random secret and token, and share no settings or files with the real node.</remarks>
internal static partial class WarmUpFormation
{
    /// <summary>A failure is logged, and the node then starts cold.</summary>
    public static async Task Run(NodeSettings settings, HttpAddress http, ILogger log, CancellationToken stop)
    {
        var duration = settings.WarmUp;
        if (duration == TimeSpan.Zero || !settings.HasData || NodeDirectory.MayHaveCrashed(settings.DataDirectory))
            return;
        LogBegins(log, duration.TotalSeconds);
        using var time = CancellationTokenSource.CreateLinkedTokenSource(stop);
        time.CancelAfter(duration);
        try
        {
            var progress = new WarmUpProgress(TimeProvider.System, () => JitInfo.GetCompilationTime());
            await using (
                new LoadingListener(
                    settings,
                    http,
                    () => $"warming up: {progress.Requests} requests",
                    TimeProvider.System,
                    log
                )
            )
                await Serve(progress, time.Token);
            if (progress.IsComplete)
                LogEnded(log, progress.Requests);
            else if (!stop.IsCancellationRequested)
                LogTimedOut(log, progress.Requests);
        }
        catch (Exception failed)
        {
            LogFailed(log, (failed is AggregateException ? failed.GetBaseException() : failed).Message);
        }

        // Stopping the two nodes has set a deadline for the process.
        if (!stop.IsCancellationRequested)
            ShutdownWatchdog.CallOff();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private static async Task Serve(WarmUpProgress progress, CancellationToken stop)
    {
        var directory = Directory.CreateTempSubdirectory("failover-warm-up-");
        var (secret, seed) = (RandomNumberGenerator.GetHexString(32), DeveloperSettings.FreePort());
        List<WarmUpNode> nodes = [];
        try
        {
            foreach (var name in (string[])["a", "b"])
            {
                var node = await WarmUpNode.Start(
                    $"failover.node={name}",
                    "failover.voters=[a, b]",
                    $"failover.data-dir={Path.Combine(directory.FullName, name)}",
                    $"failover.secret={secret}",
                    $"failover.http.auth-token={secret}",
                    $"failover.redis.port={DeveloperSettings.FreePort()}",
                    "failover.huge-pages=off",
                    "failover.replication.switchover-timeout=1 ms",
                    "akka.loglevel=OFF",
                    "akka.stdout-loglevel=OFF",
                    $"akka.remote.dot-netty.tcp.port={(nodes is [] ? seed : 0)}",
                    "akka.cluster.roles=[data, monitor]",
                    $"akka.cluster.seed-nodes=[\"akka.tcp://failover@127.0.0.1:{seed}\"]"
                );
                nodes.Add(node);
            }

            var load = new WarmUpLoad(secret, progress);
            await Task.WhenAll(nodes.Select(node => load.Run(node.HttpPort, node.RedisPort, stop)));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
            directory.Delete(recursive: true);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Warming up for at most {Seconds} s")]
    private static partial void LogBegins(ILogger log, double seconds);

    [LoggerMessage(2, LogLevel.Information, "Warmed up with {Requests} requests")]
    private static partial void LogEnded(ILogger log, long requests);

    [LoggerMessage(3, LogLevel.Warning, "The warm-up failed, so the first requests will be slower: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "Partly warmed up with {Requests} requests: failover.warm-up is too short for this machine"
    )]
    private static partial void LogTimedOut(ILogger log, long requests);
}
