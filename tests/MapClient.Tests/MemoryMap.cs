using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Failover.MapClient.Tests;

/// <summary>A map in this process: it keeps what the formation's map promises, by the time that a test has.</summary>
internal sealed class MemoryMap(TimeProvider time) : IReplicatedMap
{
    private readonly Dictionary<string, (string Json, long Version)> _entries = [];
    private readonly Lock _gate = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _version;

    /// <summary>No node answers.</summary>
    public bool IsAway { get; set; }

    /// <summary>The next write is carried out, and its answer lost.</summary>
    public bool LosesAnswer { get; set; }

    /// <summary>Writes are refused after this many.</summary>
    public int MaxWrites { get; set; } = int.MaxValue;

    /// <summary>Runs once, before the next read of a key other than the given one.</summary>
    public (string Key, Action Run)? BeforeOtherRead { get; set; }

    public IReadOnlyCollection<string> Keys => _entries.Keys;

    public int Writes { get; private set; }

    public Task<MapEntry<T>?> GetAsync<T>(string key, CancellationToken cancellation = default)
    {
        Check(key);
        if (BeforeOtherRead is { } hook && hook.Key != key)
        {
            BeforeOtherRead = null;
            hook.Run();
        }
        lock (_gate)
            return Task.FromResult(
                _entries.TryGetValue(key, out var found)
                    ? new MapEntry<T>(JsonSerializer.Deserialize<T>(found.Json)!, found.Version)
                    : null
            );
    }

    public async Task<long> PutAsync<T>(string key, T value, TimeSpan ttl, CancellationToken cancellation = default) =>
        (await PutAsync(key, value, null, ttl))!.Value;

    public Task<long?> TryPutAsync<T>(
        string key,
        T value,
        long version,
        TimeSpan ttl,
        CancellationToken cancellation = default
    ) => PutAsync(key, value, version, ttl);

    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default)
    {
        Check(key);
        return Task.FromResult(Delete(key, null));
    }

    public Task<long> AddAsync(string key, long amount = 1, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public Task UpdateAsync(IReadOnlyDictionary<string, object?> entries, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public async IAsyncEnumerable<MapEntry<T>?> WatchAsync<T>(
        string key,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        while (true)
        {
            var changed = _changed.Task;
            yield return await GetAsync<T>(key, cancellation);
            await changed.WaitAsync(cancellation);
        }
    }

    private Task<long?> PutAsync<T>(string key, T value, long? expected, TimeSpan ttl)
    {
        Check(key);
        var json = JsonSerializer.Serialize(value);
        if (json.Length > 1 << 20)
            throw new MapException("limit", "the value is too large");
        if (Writes >= MaxWrites)
            throw new MapException("full", "the memory is full");
        lock (_gate)
        {
            if (expected is not null && expected != _entries.GetValueOrDefault(key).Version)
                return Task.FromResult<long?>(null);
            var version = ++_version;
            _entries[key] = (json, version);
            Writes++;
            if (ttl > TimeSpan.Zero)
                time.CreateTimer(_ => Delete(key, version), null, ttl, Timeout.InfiniteTimeSpan);
            Changed();
            if (!LosesAnswer)
                return Task.FromResult<long?>(version);
            LosesAnswer = false;
            throw new MapException("no-primary", "its answer is lost");
        }
    }

    private bool Delete(string key, long? version)
    {
        lock (_gate)
        {
            var isThere = _entries.TryGetValue(key, out var found) && (version ?? found.Version) == found.Version;
            if (isThere)
                _entries.Remove(key);
            Changed();
            return isThere;
        }
    }

    private void Changed()
    {
        var changed = _changed;
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
    }

    private void Check(string key)
    {
        if (key.Length > 1024)
            throw new MapException("limit", "the key is too long");
        if (IsAway)
            throw new MapException("no-primary", "no node answers");
    }
}
