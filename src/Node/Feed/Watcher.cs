using System.Runtime.CompilerServices;

namespace Failover.Node.Feed;

/// <summary>Produces one watch's events: a listing or a resume, then every change. One consumer enumerates it at a time.</summary>
/// <remarks>
/// Each partition is read from one of its replicas, here or on another node. When that replica stops or becomes unreachable, another one
/// continues from the partition's bookmark. There is a gap only if none can.
/// </remarks>
internal sealed class Watcher(
    IWatchSources sources,
    TimeProvider time,
    KeyFilter filter,
    FormationId formation,
    int partitions
)
{
    public static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    private readonly int _first = filter.IsPrefix ? 0 : HashSlot.PartitionOf(filter.Text, partitions).Value;
    private readonly FeedPosition _position = new(
        Bytes.HashOf([.. formation.Value.ToByteArray(), (byte)(filter.IsPrefix ? 1 : 0), .. filter.Text.Span]),
        new Bookmark[filter.IsPrefix ? partitions : 1]
    );
    private bool _isUnavailable;

    /// <summary>All partitions have been listed or resumed.</summary>
    private bool _isOpen;

    public int[] Partitions => [.. Enumerable.Range(_first, _position.Bookmarks.Length)];

    /// <summary>Ends only after a gap that interrupts a listing or the changes. A gap at the start is followed by a listing.</summary>
    public async IAsyncEnumerable<FeedEvent> Read(
        FeedPosition? after,
        TimeSpan heartbeat,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        _isOpen = false;
        if (after?.Scope == _position.Scope && after.Bookmarks.Length == _position.Bookmarks.Length)
        {
            after.Bookmarks.CopyTo(_position.Bookmarks, 0);
            await foreach (var next in Follow(lists: false, heartbeat, cancel).ConfigureAwait(false))
                yield return next;
        }
        else if (after is not null)
            yield return FeedEvent.Gap.Foreign;

        if (_isOpen)
            yield break;
        await foreach (var next in Follow(lists: true, heartbeat, cancel).ConfigureAwait(false))
            yield return next;
    }

    /// <summary>Ends with a gap.</summary>
    private async IAsyncEnumerable<FeedEvent> Follow(
        bool lists,
        TimeSpan heartbeat,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var request = new WatchRequest(filter, Partitions, After: null, heartbeat);
        await using var streams = new WatchStreams(sources, time, request, _first, _position.Bookmarks);
        await streams.Assign(lists, cancel).ConfigureAwait(false);
        var (listed, beatAt) = (new HashSet<WatchStream>(), default(long?));
        while (true)
        {
            var (stream, next) = await streams.Next(isOpening: !_isOpen).ConfigureAwait(false);
            var isListing = lists && !_isOpen;
            if (
                next is FeedEvent.Interrupted or FeedEvent.Unavailable
                || (next is FeedEvent.Progress && HasFault(stream))
            )
            {
                var gap = streams.Gap;
                if (gap is null)
                    await streams.Assign(isListing, cancel).ConfigureAwait(false);

                // A new stream would list its partitions again, without the keys that were deleted since.
                gap ??= isListing && listed.Any(s => s.HasEnded) ? FeedEvent.Gap.Compacted : null;
                if (gap is not null)
                {
                    yield return gap;
                    yield break;
                }
            }

            if (Notice(streams) is { } notice)
                yield return notice;
            if (!_isOpen && streams.HaveStarted)
            {
                _isOpen = true;
                yield return WithId(
                    next is FeedEvent.Change ? next
                    : lists ? new FeedEvent.Complete()
                    : new FeedEvent.Progress()
                );
            }
            else if (next is FeedEvent.Change)
            {
                if (isListing)
                    listed.Add(stream);
                yield return isListing ? next : WithId(next);
            }
            else if (next is FeedEvent.Progress && !(beatAt is { } at && time.GetElapsedTime(at) < heartbeat / 10))
            {
                // The streams' heartbeats are aligned to the clock, so one event stands for all of them.
                beatAt = time.GetTimestamp();
                yield return _isOpen ? WithId(next) : new FeedEvent.Progress();
            }
        }

        static bool HasFault(WatchStream stream) => stream.Node is null || stream.Fault is not null;
    }

    private FeedEvent WithId(FeedEvent next) => next with { Id = $"{_position}" };

    /// <returns>Null if the consumer already knows whether it may be missing changes.</returns>
    private FeedEvent? Notice(WatchStreams streams)
    {
        var fault = streams.Fault;
        if (_isUnavailable ? fault is not null || !streams.HaveStarted : fault is null)
            return null;
        _isUnavailable = !_isUnavailable;
        return fault ?? (FeedEvent)new FeedEvent.Available();
    }
}
