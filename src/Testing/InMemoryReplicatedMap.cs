using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Failover.Client;
using Failover.Node;

namespace Failover.Testing;

/// <summary>An <see cref="IReplicatedMap"/> for unit tests, with a node's JSON conventions and default size limits. Thread-safe.</summary>
/// <remarks>It has one partition, and does not fence the writes of a service whose term has ended.</remarks>
/// <param name="time">The clock by which keys expire.</param>
/// <param name="jsonOptions">Replaces the default JSON conventions.</param>
public sealed class InMemoryReplicatedMap(TimeProvider? time = null, JsonSerializerOptions? jsonOptions = null)
    : IReplicatedMap
{
    private const int MaxKeyBytes = 1 << 10;
    private const int MaxValueBytes = 1 << 20;
    private const int MaxUpdateEntries = 1000;

    private readonly MapJson _json = new(jsonOptions);
    private readonly Dictionary<string, Stored> _entries = [];
    private readonly List<(string Key, ChannelWriter<Stored?> Changes)> _watches = [];
    private readonly Lock _gate = new();
    private long _version;

    private sealed record Stored(byte[] Json, long Version, ITimer? Expiry);

    /// <summary>While set, reads and writes throw a <see cref="MapException"/> with this reason, such as <c>no-primary</c>.</summary>
    public string? FailWith { get; set; }

    /// <summary>A copy of the current keys.</summary>
    public IReadOnlyCollection<string> Keys
    {
        get
        {
            lock (_gate)
                return [.. _entries.Keys];
        }
    }

    public Task<MapEntry<T>?> GetAsync<T>(string key, CancellationToken cancellation = default) =>
        Run(() => Entry<T>(key, Find(key)), cancellation);

    public Task<long> PutAsync<T>(string key, T value, CancellationToken cancellation = default) =>
        PutAsync(key, value, TimeSpan.Zero, cancellation);

    public Task<long> PutAsync<T>(string key, T value, TimeSpan ttl, CancellationToken cancellation = default) =>
        Run(() => Put(key, Json(key, value), MapTtl.Checked(ttl)), cancellation);

    public Task<long?> TryPutAsync<T>(string key, T value, long version, CancellationToken cancellation = default) =>
        TryPutAsync(key, value, version, TimeSpan.Zero, cancellation);

    public Task<long?> TryPutAsync<T>(
        string key,
        T value,
        long version,
        TimeSpan ttl,
        CancellationToken cancellation = default
    ) =>
        Run<long?>(
            () =>
            {
                var (json, checkedTtl) = (Json(key, value), MapTtl.Checked(ttl));
                return (Find(key)?.Version ?? 0) == version ? Put(key, json, checkedTtl) : null;
            },
            cancellation
        );

    public Task<long> AddAsync(string key, long amount = 1, CancellationToken cancellation = default) =>
        Run(
            () =>
            {
                var (found, number) = (Find(key), 0L);
                if (
                    (found is not null && !long.TryParse(found.Json.AsSpan().Trim((byte)'"'), out number))
                    || (Int128)number + amount != number + amount
                )
                    throw new MapException("no-number", $"{key} is not an integer, or the sum overflows 64 bits");
                Set(key, new Stored(_json.Write(number + amount), ++_version, found?.Expiry));
                return number + amount;
            },
            cancellation
        );

    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) =>
        Run(() => Find(key) is not null && Remove(key), cancellation);

    public Task UpdateAsync(IReadOnlyDictionary<string, object?> entries, CancellationToken cancellation = default) =>
        Run(
            () =>
            {
                if (entries.Count > MaxUpdateEntries)
                    throw new MapException("limit", $"the update has more than {MaxUpdateEntries} entries");
                // An invalid entry must fail the update before it changes any key.
                foreach (
                    var (key, json) in entries.Select(entry => (entry.Key, Json(entry.Key, entry.Value))).ToArray()
                )
                    Put(key, json, TimeSpan.Zero);
                return true;
            },
            cancellation
        );

    public async IAsyncEnumerable<MapEntry<T>?> WatchAsync<T>(
        string key,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        var changes = Channel.CreateUnbounded<Stored?>();
        lock (_gate)
        {
            changes.Writer.TryWrite(Find(key));
            _watches.Add((key, changes.Writer));
        }

        try
        {
            await foreach (var stored in changes.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                yield return Entry<T>(key, stored);
        }
        finally
        {
            lock (_gate)
                _watches.Remove((key, changes.Writer));
        }
    }

    /// <summary>Reads a key regardless of <see cref="FailWith"/>.</summary>
    internal MapEntry<T>? Peek<T>(string key)
    {
        lock (_gate)
            return Entry<T>(key, Find(key));
    }

    /// <summary>Deletes a key regardless of <see cref="FailWith"/>.</summary>
    internal bool Remove(string key)
    {
        lock (_gate)
        {
            var exists = _entries.ContainsKey(key);
            if (exists)
                Set(key, null);
            return exists;
        }
    }

    private static void CheckKey(string key)
    {
        if (Encoding.UTF8.GetByteCount(KeyText.Checked(key)) > MaxKeyBytes)
            throw new MapException("limit", $"the key is longer than {MaxKeyBytes} bytes");
    }

    /// <summary>Reports errors through the task, as a real map does.</summary>
    private Task<T> Run<T>(Func<T> operation, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellation);
        if (FailWith is { } reason)
            return Task.FromException<T>(new MapException(reason, $"the test has set {nameof(FailWith)} to {reason}"));
        try
        {
            lock (_gate)
                return Task.FromResult(operation());
        }
        catch (Exception failed)
        {
            return Task.FromException<T>(failed);
        }
    }

    private Stored? Find(string key)
    {
        CheckKey(key);
        return _entries.GetValueOrDefault(key);
    }

    private MapEntry<T>? Entry<T>(string key, Stored? stored) =>
        stored is null ? null : new(_json.Read<T>(key, stored.Json), stored.Version);

    private byte[] Json<T>(string key, T value)
    {
        CheckKey(key);
        var json = _json.Write(value);
        return json.Length <= MaxValueBytes
            ? json
            : throw new MapException("limit", $"the value of {key} is larger than {MaxValueBytes} bytes");
    }

    private long Put(string key, byte[] json, TimeSpan ttl)
    {
        Set(key, new Stored(json, ++_version, ttl > TimeSpan.Zero ? ExpireAfter(key, ttl) : null));
        return _version;
    }

    private ITimer ExpireAfter(string key, TimeSpan ttl)
    {
        var clock = time ?? TimeProvider.System;
        var start = clock.GetTimestamp();
        ITimer? timer = null;
        return timer = clock.CreateTimer(_ => OnTimer(), null, Capped(ttl), Timeout.InfiniteTimeSpan);

        void OnTimer()
        {
            lock (_gate)
            {
                if (timer is null || _entries.GetValueOrDefault(key)?.Expiry != timer)
                    return;
                if (ttl - clock.GetElapsedTime(start) is var left && left > TimeSpan.Zero)
                    timer.Change(Capped(left), Timeout.InfiniteTimeSpan);
                else
                    Set(key, null);
            }
        }

        // A timer waits at most 49 days.
        static TimeSpan Capped(TimeSpan wait) => wait.TotalDays < 49 ? wait : TimeSpan.FromDays(49);
    }

    private void Set(string key, Stored? stored)
    {
        if (_entries.Remove(key, out var previous) && previous.Expiry != stored?.Expiry)
            previous.Expiry?.Dispose();
        if (stored is not null)
            _entries[key] = stored;
        foreach (var watch in _watches.Where(watch => watch.Key == key))
            watch.Changes.TryWrite(stored);
    }
}
