namespace Failover.Node.Feed;

/// <summary>The unexpired items of a replica after an entry. Any thread may enumerate them.</summary>
internal sealed record PartitionListing(Position At, IEnumerable<Item> Items)
{
    private StoredMap? Snapshot { get; init; }

    /// <param name="map">The live map. It is copied only to list all keys, because a copy makes the next writes slower.</param>
    public static PartitionListing Of(StoredMap map, long time, Position at, Bytes? key) =>
        key is { } one
            ? new(at, map.ItemOf(one) is { Exists: true } item && !item.IsExpiredAt(time) ? [item.Retain()] : [])
            : Of(at, map.At(time));

    /// <summary>Frees its snapshot. Of the items that were read, only those with large values become unreadable.</summary>
    public void Unpin() => Snapshot?.Unpin();

    private static PartitionListing Of(Position at, StoredMap snapshot) =>
        new(at, snapshot.LiveItems) { Snapshot = snapshot };
}

/// <summary>Connects one replica to the node's feed. The sink's methods run on the event loop.</summary>
/// <param name="list">Reads the replica: one key, or all for null. Called from any thread.</param>
internal sealed class PartitionFeed(History history, int index, Func<Bytes?, Task<PartitionListing>> list) : IChangeSink
{
    private readonly TaskCompletionSource _detached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasSkipped;

    public int Index => index;

    /// <summary>The last applied entry. Event loop only.</summary>
    public Position Last { get; private set; }

    /// <summary>An entry has reported changes and has not ended yet. Event loop only.</summary>
    public bool IsInEntry { get; private set; }

    /// <summary>The event loop replaces it under the history's lock.</summary>
    public LogSpan Span { get; set; } = new(Position.Zero, 0);

    public void Changed(ChangeKind kind, in Item item)
    {
        history.Append(index, kind, item);
        IsInEntry = true;
    }

    public void Editing(in Value value) => history.MakeRoomFor(value);

    public void Skipped() => _hasSkipped = true;

    public void Applied(Position entry)
    {
        // The history must not continue across unreported changes: watchers get a gap, as after a snapshot.
        if (_hasSkipped)
            Reset(entry);
        if (IsInEntry)
            history.EndEntry(entry);
        if (entry.Epoch != Last.Epoch)
            Span.BeginEpoch(entry);
        (Last, IsInEntry) = (entry, false);
    }

    public void Reset(Position at)
    {
        history.Restart(this, at);
        (Last, IsInEntry, _hasSkipped) = (at, false, false);
    }

    /// <summary>The replica has stopped. Watchers read its remaining changes, and continue at another one.</summary>
    public void Detach()
    {
        history.Detach(this);
        _detached.TrySetResult();
    }

    /// <summary>Makes the applied entries visible to watchers. Call it once per batch.</summary>
    public void Publish()
    {
        if (Span.Published != Last)
            history.Publish(this);
    }

    /// <returns>Null if the replica has stopped, or does not reply.</returns>
    public async Task<PartitionListing?> List(Bytes? key)
    {
        var listing = list(key);
        await Task.WhenAny(listing, _detached.Task).ConfigureAwait(false);
        return listing.IsCompletedSuccessfully ? await listing.ConfigureAwait(false) : null;
    }
}
