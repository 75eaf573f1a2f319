using System.Runtime.CompilerServices;

namespace Failover.Node.Feed;

/// <summary>Produces one watch's events: a listing or a resume, then every change. One consumer enumerates it at a time.</summary>
/// <param name="furthest">The newest position of a partition that this node has heard of. A listing waits for it.</param>
internal sealed class Watcher(
    ChangeFeed feed,
    KeyFilter filter,
    FormationId formation,
    int partitions,
    Func<PartitionId, Position?> furthest
)
{
    public static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    private readonly int _first = filter.IsPrefix ? 0 : HashSlot.PartitionOf(filter.Text, partitions).Value;
    private readonly FeedPosition _position = new(
        Bytes.HashOf([.. formation.Value.ToByteArray(), (byte)(filter.IsPrefix ? 1 : 0), .. filter.Text.Span]),
        new Bookmark[filter.IsPrefix ? partitions : 1]
    );
    private bool _isUnavailable;

    private Bookmark[] Bookmarks => _position.Bookmarks;

    /// <summary>Ends only after a gap that interrupts the changes. A gap at the start is followed by a listing.</summary>
    public async IAsyncEnumerable<FeedEvent> Read(
        FeedPosition? after,
        TimeSpan heartbeat,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        if (after is not null && (after.Scope != _position.Scope || after.Bookmarks.Length != Bookmarks.Length))
        {
            after = null;
            yield return FeedEvent.Gap.Foreign;
        }

        // A listing may be stale after a notice. A resume must wait: only the log can show whether its position survived.
        Position[] newest = [.. Enumerable.Range(_first, Bookmarks.Length).Select(p => furthest(new(p)) ?? default)];
        var required = after?.Bookmarks.Select(b => b.Entry).ToArray() ?? new Position[Bookmarks.Length];
        while (!await Reaches(required, cancel).ConfigureAwait(false))
            yield return Notice(isBehind: true) ?? new FeedEvent.Progress();
        if (after is null)
            await Reaches(newest, cancel).ConfigureAwait(false);
        if (Notice(after is null && WaitFor(newest) is not null) is { } initial)
            yield return initial;

        using var reader = new History.Reader(feed.History, filter, _first);
        if (after is not null && reader.Seek(after.Bookmarks) is { } gap)
        {
            after = null;
            yield return gap;
        }
        if (after is null)
        {
            await foreach (var listed in List(cancel).ConfigureAwait(false))
                yield return listed;
        }
        else
        {
            after.Bookmarks.CopyTo(Bookmarks, 0);
            yield return new FeedEvent.Progress { Id = $"{_position}" };
        }

        var tick = NextTick(heartbeat, cancel);
        while (reader.Read(Bookmarks) is { } entries)
        {
            foreach (var change in entries.SelectMany(Undelivered))
            {
                yield return change;
                if (change is FeedEvent.Gap)
                    yield break;
            }
            if (Notice(_isUnavailable && WaitFor(newest) is not null) is { } notice)
                yield return notice;
            if (tick.IsCompletedSuccessfully)
            {
                tick = NextTick(heartbeat, cancel);
                yield return new FeedEvent.Progress { Id = $"{_position}" };
            }
            await Task.WhenAny(reader.More, tick).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
        }
        yield return FeedEvent.Gap.Compacted;
    }

    private async IAsyncEnumerable<FeedEvent> List([EnumeratorCancellation] CancellationToken cancel)
    {
        if (!filter.IsPrefix)
        {
            var found = await feed.History[_first]!.List(filter.Text).WaitAsync(cancel).ConfigureAwait(false);
            Bookmarks[0] = new(found.At);
            yield return found.Items.Select(Listed).SingleOrDefault(new FeedEvent.Change(filter.Text, null)) with
            {
                Id = $"{_position}",
            };
            yield break;
        }

        var listing = await feed.Listings.List(filter, partitions).WaitAsync(cancel).ConfigureAwait(false);
        foreach (var item in listing.Items)
            yield return Listed(item);
        Array.ConvertAll(listing.At, at => new Bookmark(at)).CopyTo(Bookmarks, 0);
        yield return new FeedEvent.Complete { Id = $"{_position}" };

        static FeedEvent.Change Listed(Item item) => new(item.Key, item.Value, item.Version);
    }

    private IEnumerable<FeedEvent> Undelivered(MatchedEntry entry)
    {
        var before = Bookmarks[entry.Partition - _first];
        if (entry.Position.Sequence <= before.Completed)
            yield break;
        for (var i = entry.Position == before.Entry ? before.Delivered : 0; i < entry.Changes.Length; i++)
        {
            var change = entry.Changes[i];
            Bookmarks[entry.Partition - _first] = new(entry.Position, (i + 1) % entry.Changes.Length);
            yield return change.Value is { Exists: false }
                ? FeedEvent.Gap.Compacted
                : change with
                {
                    Version = change.Value is null ? 0 : entry.Position.Version,
                    Id = $"{_position}",
                };
        }
    }

    /// <returns>Null if the consumer already knows whether this node is up to date.</returns>
    private FeedEvent? Notice(bool isBehind)
    {
        var fault = filter.IsPrefix
            ? Array.Find(feed.Faults, f => f is not null)
            : feed.Faults.ElementAtOrDefault(_first);
        fault ??= isBehind ? "this node is behind" : null;
        if (_isUnavailable == fault is not null)
            return null;
        _isUnavailable = fault is not null;
        return fault is null ? new FeedEvent.Available() : new FeedEvent.Unavailable(fault);
    }

    private Task? WaitFor(Position[] positions) =>
        positions
            .Select((position, i) => feed.History.WaitFor(_first + i, position))
            .FirstOrDefault(wait => wait is not null);

    private async Task<bool> Reaches(Position[] positions, CancellationToken cancel)
    {
        Task? timeout = null;
        while (WaitFor(positions) is { } advanced)
        {
            timeout ??= Task.Delay(CatchUpTimeout, feed.Time, cancel);
            if (await Task.WhenAny(timeout, advanced).ConfigureAwait(false) != timeout)
                continue;
            cancel.ThrowIfCancellationRequested();
            return false;
        }
        return true;
    }

    /// <summary>Aligned to the clock, so that all watchers share one wake-up. Timers may fire slightly early, hence the margin.</summary>
    private Task NextTick(TimeSpan period, CancellationToken cancel)
    {
        var left = new TimeSpan(period.Ticks - (feed.Time.GetUtcNow().Ticks % period.Ticks));
        return Task.Delay(left < period / 20 ? left + period : left, feed.Time, cancel);
    }
}
