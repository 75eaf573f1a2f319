using System.Runtime.CompilerServices;
using System.Text;
using Failover.Client;
using Failover.Core.Store;
using Failover.Node.Feed;
using Microsoft.Extensions.Options;

namespace Failover.Node.Http;

/// <summary>Serializes typed values as JSON, and calls the node as the HTTP endpoints do.</summary>
internal sealed class InProcessMap(IServiceProvider services, NodeSettings settings) : IReplicatedMap, IDisposable
{
    private readonly CancellationTokenSource _disposed = new();
    private readonly MapJson _json = new(services.GetService<IOptions<ReplicatedMapOptions>>()?.Value.JsonOptions);

    /// <summary>Resolved on use, because a service may be created before the node has started.</summary>
    private INodeService Node => services.GetRequiredService<INodeService>();

    private TimeSpan Timeout => settings.Http.RequestTimeout;

    public Task<MapEntry<T>?> GetAsync<T>(string key, CancellationToken cancellation) =>
        Ask(async () => Entry<T>(key, await Read(key, cancellation)));

    public Task<long> PutAsync<T>(string key, T value, TimeSpan ttl, CancellationToken cancellation) =>
        Ask(async () => ((CommandResult.Stored)await Put(key, value, null, ttl, cancellation)).Version);

    public Task<long?> TryPutAsync<T>(
        string key,
        T value,
        long version,
        TimeSpan ttl,
        CancellationToken cancellation
    ) => Ask(async () => (await Put(key, value, version, ttl, cancellation) as CommandResult.Stored)?.Version);

    public Task<long> AddAsync(string key, long amount, CancellationToken cancellation) =>
        Ask(async () =>
            await Write(new Command.Add(await Checked(key, cancellation), amount), cancellation)
                is CommandResult.Added added
                ? added.Sum
                : throw new ProblemException(
                    Problem.BadRequest("no-number", $"{key} is not an integer, or the sum overflows 64 bits")
                )
        );

    public Task<bool> DeleteAsync(string key, CancellationToken cancellation) =>
        Ask(async () =>
            await Write(new Command.Delete(await Checked(key, cancellation)), cancellation) is CommandResult.Deleted
        );

    public Task UpdateAsync(IReadOnlyDictionary<string, object?> entries, CancellationToken cancellation) =>
        Ask(async () =>
            entries.Count == 0
            || await Write(
                settings.Http.Checked(
                    new Command.Update([
                        .. entries.Select(e =>
                            KeyValuePair.Create<Bytes, Bytes>(KeyText.Checked(e.Key), new Bytes(_json.Write(e.Value)))
                        ),
                    ])
                ),
                cancellation
            ) is CommandResult.Updated
        );

    public async IAsyncEnumerable<MapEntry<T>?> WatchAsync<T>(
        string key,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var watcher = await Ask(async () =>
            (
                await Node.Watch(
                    new KeyFilter(await Checked(key, cancellation), IsPrefix: false),
                    Timeout,
                    cancellation
                )
            ).OrProblem()
        );
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _disposed.Token);
        (long, Bytes?)? last = null;

        // Each gap ends the watch, and the next one starts with the current state.
        while (true)
        {
            await foreach (var next in watcher.Read(after: null, TimeSpan.FromMinutes(1), ended.Token))
            {
                if (next is not FeedEvent.Change change)
                    continue;
                var json = change.Value is { } value ? new Bytes(value.ToJson().Memory.ToArray()) : (Bytes?)null;
                if (last != (change.Version, json))
                    yield return Entry<T>(key, json is { } text ? new StoredValue(text, change.Version) : null);
                last = (change.Version, json);
            }
        }
    }

    /// <summary>Cancels the open watches, which would otherwise retry a node that has stopped.</summary>
    public void Dispose() => _disposed.Cancel();

    private static async Task<T> Ask<T>(Func<Task<T>> what)
    {
        try
        {
            return await what();
        }
        catch (ProblemException refused)
        {
            throw new MapException(refused.Problem.Reason, refused.Problem.Detail);
        }
    }

    private async Task<StoredValue?> Read(string key, CancellationToken cancellation) =>
        (await Node.Read(await Checked(key, cancellation), stale: false, Timeout, cancellation)).OrProblem();

    private async Task<CommandResult> Write(Command command, CancellationToken cancellation)
    {
        WriteLimits.CheckRole(command, caller: null);
        return (await Node.Write(command, session: null, Timeout, cancellation)).OrProblem().Result;
    }

    private MapEntry<T>? Entry<T>(string key, StoredValue? stored) =>
        stored is { } found ? new(_json.Read<T>(key, found.Json.Span), found.Version) : null;

    private async Task<CommandResult> Put<T>(
        string key,
        T value,
        long? version,
        TimeSpan ttl,
        CancellationToken cancellation
    )
    {
        var (json, expiry) = (new Bytes(_json.Write(value)), TimeToLive.Reset(MapTtl.Checked(ttl)));
        var put = new Command.Put(await Checked(key, cancellation), json, version, expiry);
        settings.Http.CheckValue(put.Key, json);
        return await Write(put, cancellation);
    }

    private async ValueTask<string> Checked(string key, CancellationToken cancellation)
    {
        await KeyPath.CheckUnlessStored(KeyText.Checked(key), settings.Http.KeyBytes, Node, Timeout, cancellation);
        return key;
    }
}
