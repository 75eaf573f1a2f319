using Akka.Actor;
using Failover.Node.Membership;

namespace Failover.Node.Status;

/// <summary>
/// Periodically opens a file in the data directory, which the node otherwise does only when it votes or its log grows. While that fails,
/// the node reports why. If the directory is gone, the node stops: writes to its open files would still succeed, but be lost.
/// </summary>
/// <remarks>Any thread may read the result, and a hung disk blocks no reader.</remarks>
internal sealed partial class DirectoryWatch(
    NodeSettings settings,
    IServiceProvider services,
    TimeProvider time,
    ILogger<DirectoryWatch> log
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private volatile string? _problem;
    private volatile bool _isGone;

    /// <summary>Null if all is well.</summary>
    public string? Problem => _problem;

    /// <summary>The data directory is gone, so the node must stop.</summary>
    public bool IsGone => _isGone;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        for (Look(); !_isGone; Look())
            await timer.WaitForNextTickAsync(stoppingToken);

        LogGone(settings.DataDirectory);
        ShutdownWatchdog.EndWithin(ShutdownWatchdog.Orderly);
        _ = CoordinatedShutdown.Get(services.GetRequiredService<NodeSystem>().Actors).Run(new DirectoryGone());
    }

    public void Look()
    {
        try
        {
            // The node writes this file at start-up.
            File.OpenHandle(Path.Combine(settings.DataDirectory, "pid")).Dispose();
            _problem = null;
        }
        catch (Exception gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            // A cleanup job may have deleted only that file.
            _isGone = IsEmptyOrMissing(settings.DataDirectory);
            _problem = _isGone ? $"the data directory {settings.DataDirectory} is gone: stopping the node" : null;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            _problem = $"cannot open files in the data directory: {refused.Message}";
        }
    }

    /// <summary>A single listing, because the directory may be deleted between two calls.</summary>
    private static bool IsEmptyOrMissing(string directory)
    {
        try
        {
            return Directory.GetFileSystemEntries(directory) is [];
        }
        catch (DirectoryNotFoundException)
        {
            return true;
        }
    }

    private sealed class DirectoryGone : CoordinatedShutdown.Reason
    {
        public override int ExitCode => 1;
    }

    [LoggerMessage(1, LogLevel.Error, "The data directory {Path} is gone: stopping the node")]
    private partial void LogGone(string path);
}
