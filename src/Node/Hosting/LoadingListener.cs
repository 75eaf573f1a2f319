using System.Net.Sockets;
using Failover.Node.Http;
using Failover.Storage;

namespace Failover.Node.Hosting;

/// <summary>
/// Stands in for the HTTP interface while the node reads its data directory, so that a liveness probe does not kill it.
/// It starts only if that takes a while.
/// </summary>
internal sealed partial class LoadingListener : IAsyncDisposable
{
    private static readonly TimeSpan StartAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainFor = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _loaded = new();
    private readonly NodeSettings _settings;
    private readonly LoadProgress _progress;
    private readonly ILogger _log;
    private readonly Task _running;

    public LoadingListener(
        NodeSettings settings,
        HttpAddress http,
        LoadProgress progress,
        TimeProvider time,
        ILogger log
    )
    {
        (_settings, _progress, _log) = (settings, progress, log);
        _running = Run(http, time);
    }

    /// <summary><c>failover up</c> keeps waiting while it changes.</summary>
    private string Status =>
        $"{_settings.Node} is loading its data: {_progress.Fraction * 100:0}% of {_progress.TotalBytes >> 20} MiB";

    /// <summary>Releases the port.</summary>
    public async ValueTask DisposeAsync()
    {
        await _loaded.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _loaded.Dispose();
    }

    private async Task Run(HttpAddress http, TimeProvider time)
    {
        await Task.Delay(StartAfter, time, _loaded.Token);
        // With port 0, no client could know where to connect.
        await using var server = _settings.Http.Port > 0 ? await Listen(http) : null;
        while (!_loaded.IsCancellationRequested)
        {
            LogLoading(Status);
            await Task.Delay(LogEvery, time, _loaded.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Disposal alone would dispose the services of requests in flight, which then fail with status 500.
        if (server is not null)
            await server.StopAsync(CancellationToken.None);
    }

    /// <returns>Null if the port is taken, which the real server reports.</returns>
    private async Task<WebApplication?> Listen(HttpAddress http)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(http.ListenWhileLoading);
        builder.Services.AddSingleton<IHostLifetime, NestedHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = DrainFor);
        JsonMetadata.AddTo(builder.Services);
        var server = builder.Build();
        server.Run(Answer);
        try
        {
            await server.StartAsync();
            return server;
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            await server.DisposeAsync();
            return null;
        }
    }

    private Task Answer(HttpContext context)
    {
        context.Response.Headers.Connection = "close";
        if (context.Request.Path.Value?.EndsWith("/liveness", StringComparison.Ordinal) == true)
            return context.Response.WriteAsJsonAsync(
                new("alive", _settings.Node.Value),
                Documents.Default.ProcessDocument
            );
        // nginx retries by status code only, and it is not safe to retry every 503. A node sends 502 for no other reason.
        var status = context.Request.Headers["Failover-Loading-Status"] == "502" ? 502 : 503;
        context.Response.Headers["Failover-Loading"] = "true";
        return new Problem(status, "loading", Status).ExecuteAsync(context);
    }

    [LoggerMessage(70, LogLevel.Information, "{Status}")]
    private partial void LogLoading(string status);
}
