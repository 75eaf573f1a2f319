using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Failover.Node.Hosting;

/// <summary>
/// How many clients may be connected to one port (<c>failover.limits.connections</c>). One more is answered in its own protocol, and
/// has to leave: each takes one of the files that the process may open, and votes, logs and heartbeats need some.
/// </summary>
/// <param name="max">0: as many as leave the node enough files.</param>
/// <param name="name">Of the port, for the log.</param>
internal sealed partial class ConnectionLimit(int max, string name, string answer, ILogger log)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(50);

    private readonly byte[] _answer = Encoding.UTF8.GetBytes(answer);

    // Counted when the first client comes: by then the node has opened what it works with.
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
                // A connection that is closed with a request unread breaks, and the client may miss the answer.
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

    /// <summary>Half of what is left for each of two ports, after a hundred for the node: its log, other nodes, programs that it runs.</summary>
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
