namespace Failover.Node.Feed;

/// <summary>The unexpired items of a replica after an entry. Any thread may enumerate them.</summary>
internal sealed record PartitionListing(Position At, IEnumerable<Item> Items)
{
    /// <param name="map">The live map. It is copied only to list all keys, because a copy makes the next writes slower.</param>
    public static PartitionListing Of(StoredMap map, long time, Position at, Bytes? key) =>
        new(
            at,
            key is null ? map.At(time).LiveItems
                : map.ItemOf(key.Value) is { Exists: true } item && !item.IsExpiredAt(time) ? [item]
                : []
        );
}

/// <summary>Connects one replica to the node's feed. The sink's methods run on the event loop.</summary>
/// <param name="list">Reads the replica: one key, or all for null. Called from any thread.</param>
internal sealed class PartitionFeed(History history, int index, Func<Bytes?, Task<PartitionListing>> list) : IChangeSink
{
    private const int EpochsKept = 1_000;

    /// <summary>The first known position of each epoch since the last reset.</summary>
    private volatile Position[] _epochs = [];

    /// <summary>The last applied entry. Event loop only.</summary>
    public Position Last { get; private set; }

    /// <summary>An entry has reported changes and has not ended yet. Event loop only.</summary>
    public bool IsInEntry { get; private set; }

    /// <summary>The last entry visible to watchers. Guarded by the history's lock.</summary>
    public Position Published { get; set; }

    public void Changed(ChangeKind kind, in Item item)
    {
        history.Append(index, kind, item);
        IsInEntry = true;
    }

    public void Applied(Position entry)
    {
        if (IsInEntry)
            history.EndEntry(entry);
        if (entry.Epoch != Last.Epoch)
            _epochs = [.. _epochs.TakeLast(EpochsKept), entry];
        (Last, IsInEntry) = (entry, false);
    }

    public void Reset(Position at)
    {
        (Last, IsInEntry, _epochs) = (at, false, [at]);
        history.Clear(this);
    }

    /// <summary>Makes the applied entries visible to watchers. Call it once per batch.</summary>
    public void Publish()
    {
        if (Published != Last)
            history.Publish(this);
    }

    public Task<PartitionListing> List(Bytes? key) => list(key);

    /// <summary>Whether the log has this very entry, and not another epoch's at the same sequence.</summary>
    public bool Contains(Position entry) =>
        entry.Sequence <= Published.Sequence
        && Array.FindLast(_epochs, first => first.Sequence <= entry.Sequence).Epoch == entry.Epoch;
}
