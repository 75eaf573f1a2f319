using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Failover.Node.Hosting;

/// <summary>
/// Limits the clients of one port (<c>failover.limits.connections</c>). An excess client gets an error in its own protocol, and is
/// disconnected. Each connection uses a file descriptor, and votes, logs and heartbeats need some too.
/// </summary>
/// <param name="max">0 derives the limit from the available file descriptors.</param>
/// <param name="name">The port's name in the log.</param>
internal sealed partial class ConnectionLimit(int max, string name, string answer, ILogger log)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(50);

    private readonly byte[] _answer = Encoding.UTF8.GetBytes(answer);

    // Computed at the first connection, when the node has opened its own files.
    private readonly Lazy<int> _max = new(() => max > 0 ? max : Spare(), LazyThreadSafetyMode.PublicationOnly);
    private int _connected;
    private int _isFull;

    public int Max => _max.Value;

    public ConnectionDelegate Guard(ConnectionDelegate next) =>
        async connection =>
        {
            try
            {
                if (Interlocked.Increment(ref _connected) <= Max)
                {
                    await next(connection);
                    return;
                }

                if (Interlocked.Exchange(ref _isFull, 1) == 0)
                    LogFull(name, Max);
                await connection.Transport.Output.WriteAsync(_answer, connection.ConnectionClosed);
                // Closing with unread data resets the connection, and the client may miss the response.
                using var soon = new CancellationTokenSource(RequestTimeout);
                var request = connection.Transport.Input.ReadAsync(soon.Token).AsTask();
                await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            finally
            {
                if (Interlocked.Decrement(ref _connected) < Max / 2)
                    Volatile.Write(ref _isFull, 0);
            }
        };

    /// <summary>Reserves 100 descriptors for the node's log, peers and child processes, and splits the rest between two ports.</summary>
    private static int Spare()
    {
        const int any = int.MaxValue / 2;
        if (!OperatingSystem.IsLinux())
            return any;
        const string limit = "Max open files";
        var line = File.ReadLines("/proc/self/limits").First(l => l.StartsWith(limit, StringComparison.Ordinal));
        if (
            !int.TryParse(
                line[limit.Length..].Split(' ', 2, StringSplitOptions.RemoveEmptyEntries)[0],
                CultureInfo.InvariantCulture,
                out var files
            )
        )
            return any; // unlimited
        var left = files - Directory.GetFileSystemEntries("/proc/self/fd").Length;
        return Math.Max(1, Math.Max(left / 4, (left - 100) / 2));
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "{Name}: {Most} clients are connected; rejecting new connections (failover.limits.connections)"
    )]
    private partial void LogFull(string name, int most);
}
