using Failover.Node;

namespace Failover.Client;

/// <summary>Locks for programs on any machine, kept in the map: a key <c>lock:NAME</c> that frees itself.</summary>
/// <param name="map">A <see cref="FailoverClient"/>, or a node's own.</param>
/// <param name="time">For tests.</param>
public sealed class MapLocks(IReplicatedMap map, TimeProvider? time = null)
{
    private static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(1);

    /// <summary><see cref="MapLock.Lost"/> fires after four fifths of it, and a timer waits at most 49.7 days.</summary>
    private static readonly TimeSpan MaxTtl = TimeSpan.FromDays(62);

    private readonly LockHolders _holders = new(map, time ?? TimeProvider.System);

    /// <summary>Lets <c>Failover.Testing</c> find the holder of a lock.</summary>
    internal Action<string, MapLock>? Acquired { get; init; }

    /// <summary>Waits until the lock is free, and takes it. Nobody queues: of several that wait any one may be next.</summary>
    /// <param name="name">All programs that use this name share the lock.</param>
    /// <param name="ttl">How long the lock outlives a holder that has died. From 1 s to 62 days, by default 10 s; a holder that lives renews it.</param>
    /// <param name="cancellation">Gives up waiting. A lock that was just being taken is released in the background.</param>
    /// <returns>The lock. Dispose it to free it.</returns>
    public async Task<MapLock> AcquireAsync(
        string name,
        TimeSpan? ttl = null,
        CancellationToken cancellation = default
    ) =>
        // Null only without waiting.
        (await TakeAsync(name, ttl, waits: true, cancellation).ConfigureAwait(false))!;

    /// <inheritdoc cref="AcquireAsync"/>
    /// <summary>Takes the lock if it is free.</summary>
    /// <returns>Null: somebody else has it.</returns>
    public Task<MapLock?> TryAcquireAsync(
        string name,
        TimeSpan? ttl = null,
        CancellationToken cancellation = default
    ) => TakeAsync(name, ttl, waits: false, cancellation);

    internal static string KeyOf(string name) => $"lock:{name}";

    private async Task<MapLock?> TakeAsync(string name, TimeSpan? ttl, bool waits, CancellationToken cancellation)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(ttl ?? DefaultTtl, MinTtl, nameof(ttl));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ttl ?? DefaultTtl, MaxTtl, nameof(ttl));
        var wanted = new MapLock(map, _holders, KeyOf(name), ttl ?? DefaultTtl, time ?? TimeProvider.System);
        try
        {
            while (!await wanted.TryTakeAsync(cancellation).ConfigureAwait(false))
            {
                if (!waits)
                    return null;
                await wanted.FreedAsync(cancellation).ConfigureAwait(false);
            }
            Acquired?.Invoke(name, wanted);
            return wanted;
        }
        finally
        {
            if (wanted.Token == 0)
                wanted.Abandon();
        }
    }
}
