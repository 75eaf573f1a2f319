using System.Runtime.CompilerServices;
using Failover.Core.Store.Pages;

namespace Failover.Node.Feed;

/// <summary>Serves a <see cref="WatchRequest"/> from this node's replicas. Enumerate it once.</summary>
/// <param name="furthest">The latest position of a partition that this node knows of. A listing waits for it.</param>
internal sealed class LocalWatch(ChangeFeed feed, WatchRequest request, Func<PartitionId, Position?> furthest)
{
    private readonly int[] _partitions = request.Partitions;
    private readonly Bookmark[] _bookmarks = request.After?.ToArray() ?? new Bookmark[request.Partitions.Length];
    private bool _isUnavailable;

    private Mark[] Marks => [.. _partitions.Select((partition, i) => new Mark(partition, _bookmarks[i]))];

    /// <summary>
    /// A listing or a confirmation of the bookmarks, then every change. The last event is <see cref="FeedEvent.Interrupted"/>. Events
    /// have marks instead of IDs.
    /// </summary>
    public async IAsyncEnumerable<FeedEvent> Read([EnumeratorCancellation] CancellationToken cancel)
    {
        // A listing may be stale after a notice. A resume must wait: only the log can show whether its position survived.
        var isListing = request.After is null;
        var newest = Array.ConvertAll(_partitions, p => furthest(new(p)) ?? default);
        while (!await Reaches(Array.ConvertAll(_bookmarks, b => b.Entry), cancel).ConfigureAwait(false))
            yield return Notice(isBehind: true) ?? new FeedEvent.Progress();
        if (isListing)
            await Reaches(newest, cancel).ConfigureAwait(false);
        if (Notice(isListing && WaitFor(newest) is not null) is { } initial)
            yield return initial;

        using var reader = new History.Reader(feed.History, request.Filter, _partitions);
        if (reader.Seek(request.After) is { } refused)
        {
            yield return refused;
            yield break;
        }

        var opening = isListing
            ? await List(reader).WaitAsync(cancel).ConfigureAwait(false)
            : [new FeedEvent.Progress { Marks = Marks }];
        foreach (var next in UntilRevoked(opening ?? [new FeedEvent.Interrupted(_partitions)]))
        {
            yield return next;
            if (next is FeedEvent.Interrupted)
                yield break;
        }

        var tick = NextTick(cancel);
        while (reader.Read(_bookmarks) is { } entries)
        {
            foreach (var change in entries.SelectMany(Undelivered))
            {
                yield return change;
                if (change is FeedEvent.Interrupted)
                    yield break;
            }
            if (reader.IsFinished)
            {
                yield return new FeedEvent.Interrupted([]) { Marks = Marks };
                yield break;
            }
            if (Notice(_isUnavailable && WaitFor(newest) is not null) is { } notice)
                yield return notice;
            if (tick.IsCompletedSuccessfully)
            {
                tick = NextTick(cancel);
                yield return new FeedEvent.Progress { Marks = Marks };
            }
            await Task.WhenAny(reader.More, tick).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
        }
        yield return new FeedEvent.Interrupted(_partitions, FeedEvent.Gap.Compacted);
    }

    /// <returns>Null if a replica has stopped or installed a snapshot, so that the reader may not continue the listing.</returns>
    private async Task<IEnumerable<FeedEvent>?> List(History.Reader reader)
    {
        var filter = request.Filter;
        var listing =
            filter.IsPrefix ? await feed.Listings.List(filter, _partitions).ConfigureAwait(false)
            : await feed.History.List(_partitions[0], filter.Text).ConfigureAwait(false) is { } found
                ? new Listing([found.At], found.Items)
            : null;
        if (listing is null || reader.HasEnded)
            return null;

        Array.ConvertAll(listing.At, at => new Bookmark(at)).CopyTo(_bookmarks, 0);
        var items = listing.Items.Select(item => new FeedEvent.Change(item.Key, item.Value, item.Version));
        return filter.IsPrefix
            ? items.Append<FeedEvent>(new FeedEvent.Complete { Marks = Marks })
            : [items.SingleOrDefault(new FeedEvent.Change(filter.Text, null)) with { Marks = Marks }];
    }

    /// <summary>A slow consumer may lose the snapshot that it is listing, and then starts over.</summary>
    private IEnumerable<FeedEvent> UntilRevoked(IEnumerable<FeedEvent> listing)
    {
        using var events = listing.GetEnumerator();
        while (Next() is { } next)
            yield return next;

        FeedEvent? Next()
        {
            try
            {
                return events.MoveNext() ? events.Current : null;
            }
            catch (SnapshotRevokedException)
            {
                return new FeedEvent.Interrupted(_partitions);
            }
        }
    }

    private IEnumerable<FeedEvent> Undelivered(MatchedEntry entry)
    {
        var (partition, before) = (_partitions[entry.Index], _bookmarks[entry.Index]);
        if (entry.Position.Sequence <= before.Completed)
            yield break;
        for (var i = entry.Position == before.Entry ? before.Delivered : 0; i < entry.Changes.Length; i++)
        {
            var change = entry.Changes[i];
            var after = _bookmarks[entry.Index] = new(entry.Position, (i + 1) % entry.Changes.Length);
            yield return change.Value is { Exists: false }
                ? new FeedEvent.Interrupted([partition], FeedEvent.Gap.Compacted)
                : change with
                {
                    Version = change.Value is null ? 0 : entry.Position.Version,
                    Marks = [new(partition, after)],
                };
        }
    }

    /// <returns>Null if the consumer already knows whether this node is up to date.</returns>
    private FeedEvent? Notice(bool isBehind)
    {
        var faults = feed.Faults;
        var fault = _partitions.Select(p => faults.ElementAtOrDefault(p)).FirstOrDefault(f => f is not null);
        fault ??= isBehind ? "this node is behind" : null;
        if (_isUnavailable == fault is not null)
            return null;
        _isUnavailable = fault is not null;
        return fault is null ? new FeedEvent.Available() : new FeedEvent.Unavailable(fault);
    }

    private Task? WaitFor(Position[] positions) =>
        positions
            .Select((position, i) => feed.History.WaitFor(_partitions[i], position))
            .FirstOrDefault(wait => wait is not null);

    private async Task<bool> Reaches(Position[] positions, CancellationToken cancel)
    {
        Task? timeout = null;
        while (WaitFor(positions) is { } advanced)
        {
            timeout ??= Task.Delay(Watcher.CatchUpTimeout, feed.Time, cancel);
            if (await Task.WhenAny(timeout, advanced).ConfigureAwait(false) != timeout)
                continue;
            cancel.ThrowIfCancellationRequested();
            return false;
        }
        return true;
    }

    /// <summary>Aligned to the clock, so that all watchers share one wake-up. Timers may fire slightly early, hence the margin.</summary>
    private Task NextTick(CancellationToken cancel)
    {
        var period = request.Heartbeat;
        var left = new TimeSpan(period.Ticks - (feed.Time.GetUtcNow().Ticks % period.Ticks));
        return Task.Delay(left < period / 20 ? left + period : left, feed.Time, cancel);
    }
}
