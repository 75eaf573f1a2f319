using Failover.Node;

namespace Failover.Client;

/// <summary>Refers to a cache value that exceeds the nodes' value limit, and is therefore stored under several keys.</summary>
/// <param name="Id">Unique for each write, so that a reader never mixes the parts of two values.</param>
/// <param name="Length">Of the whole value, in bytes.</param>
internal sealed record SplitValue(Guid Id, int Length);

/// <summary>Stores the parts of <see cref="SplitValue"/>s.</summary>
internal sealed class CacheParts(IReplicatedMap map, string prefix)
{
    /// <summary>In base64 this fits the default limit of 1 MiB. Part of the stored format.</summary>
    public const int PartBytes = 512 << 10;

    /// <summary>Parts are written before their entry, and must not expire before it.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(1);

    /// <param name="ttl">The entry's. Zero: no expiry.</param>
    public async Task<SplitValue> WriteAsync(byte[] value, TimeSpan ttl, CancellationToken cancel)
    {
        var split = new SplitValue(Guid.NewGuid(), value.Length);
        try
        {
            foreach (var (key, part) in KeysOf(split).Zip(value.Chunk(PartBytes)))
                await map.PutAsync(key, part, Outlasting(ttl), cancel).ConfigureAwait(false);
            return split;
        }
        catch (Exception failure) when (failure is MapException or OperationCanceledException)
        {
            await DiscardAsync(split).ConfigureAwait(false);
            throw;
        }
    }

    /// <param name="renewal">The entry's new TTL, if it has a sliding expiration.</param>
    /// <returns>Null if a part is gone.</returns>
    public async Task<byte[]?> ReadAsync(SplitValue split, TimeSpan? renewal, CancellationToken cancel)
    {
        var value = new byte[split.Length];
        foreach (var (index, key) in KeysOf(split).Index())
        {
            if (await map.GetAsync<byte[]>(key, cancel).ConfigureAwait(false) is not { } part)
                return null;
            part.Value.CopyTo(value, index * PartBytes);
            if (renewal is { } ttl)
                await map.TryPutAsync(key, part.Value, part.Version, Outlasting(ttl), cancel).ConfigureAwait(false);
        }
        return value;
    }

    /// <summary>Deletes parts that no entry refers to. It cannot be cancelled, because nobody else would find them.</summary>
    public async Task DiscardAsync(SplitValue? split)
    {
        try
        {
            foreach (var key in split is null ? [] : KeysOf(split))
                await map.DeleteAsync(key).ConfigureAwait(false);
        }
        catch (MapException)
        {
            // The caller's own operation has its outcome already. The remaining parts expire with their TTL.
        }
    }

    private static TimeSpan Outlasting(TimeSpan ttl) => ttl == TimeSpan.Zero ? ttl : ttl + Margin;

    private IEnumerable<string> KeysOf(SplitValue split) =>
        Enumerable.Range(0, ((split.Length - 1) / PartBytes) + 1).Select(index => $"{prefix}{split.Id:N}:{index}");
}
