using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Data.Sqlite;

namespace Failover.Logs.Tests;

/// <summary>A formation whose nodes run the log pipeline, for all scenarios of a class.</summary>
public abstract class Pipeline : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private LocalFormation? _formation;

    public LocalFormation Formation => _formation!;

    /// <summary>Makes the store refuse the consumer, until the result is disposed: somebody has locked the file.</summary>
    public virtual async Task<IAsyncDisposable> StoreAway()
    {
        var file = Path.Combine(Formation.Directory, "logs", "logs.db");
        var connection = new SqliteConnection($"Data Source={file};Pooling=false");
        await connection.OpenAsync();
        await connection.BeginTransactionAsync();
        return connection;
    }

    public abstract ValueTask InitializeAsync();

    public virtual async ValueTask DisposeAsync()
    {
        if (_formation is not null)
            await _formation.DisposeAsync();
    }

    /// <summary>A node's knowledge of the pipeline.</summary>
    public Task<JsonElement> Status(string node) =>
        Formation.Http.GetFromJsonAsync<JsonElement>($"{Formation.Node(node).Http}/api/logs/status");

    /// <returns>The node that consumes, and its epoch.</returns>
    public async Task<(string Node, long Epoch)> Consumer(string from, long after = 0)
    {
        var status = await Until(from, s => s.GetProperty("epoch").GetInt64() > after, "there is a (new) consumer");
        return (status.GetProperty("consumer").GetString()!, status.GetProperty("epoch").GetInt64());
    }

    /// <summary>Waits until a node knows that its way to the source or to the store is barred.</summary>
    public Task Opens(string circuit, string node) =>
        Until(
            node,
            status => status.GetProperty("circuits").GetProperty(circuit).GetString() != "closed",
            $"the circuit of the {circuit} opens"
        );

    public async Task<JsonElement> Until(string node, Func<JsonElement, bool> condition, string what)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            var status = await Status(node);
            if (condition(status))
                return status;
            Assert.False(timeout.IsCancellationRequested, $"never: {what}. {status}");
            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    /// <summary>Starts these nodes again, unless they run, and waits until both replicas are in sync.</summary>
    public async Task Heal(params string[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => Formation.Run("start", node)));
        await Formation.Until("monitor1", cluster => cluster.InSync().Length == 2, "both in sync", Timeout);
    }

    protected async Task Start(string[] settings, params string[] options) =>
        _formation = await LocalFormation.Start([
            "--logs",
            .. options,
            .. settings.SelectMany(setting => new[] { "--set", setting }),
        ]);
}

/// <summary>Does something when it is disposed.</summary>
internal sealed class Finally(Func<Task> action) : IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await action();
}
