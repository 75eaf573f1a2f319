using System.Runtime.CompilerServices;

namespace Failover.Node.Feed;

/// <summary>The events of some partitions from one node, read one ahead.</summary>
/// <param name="node">Null while no node can serve the partitions.</param>
internal sealed class WatchStream(
    NodeId? node,
    int[] partitions,
    Func<CancellationToken, IAsyncEnumerable<FeedEvent>> open,
    CancellationToken cancel
) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private IAsyncEnumerator<FeedEvent>? _events;
    private Task<bool>? _next;

    public NodeId? Node => node;

    public int[] Partitions => partitions;

    /// <summary>It has finished its listing, or confirmed its bookmarks.</summary>
    public bool HasStarted { get; set; }

    public FeedEvent.Unavailable? Fault { get; set; }

    public bool HasEnded { get; set; }

    /// <summary>Completes when <see cref="Take"/> has an event.</summary>
    public Task<bool> Ready => _next ??= (_events ??= open(_stop.Token).GetAsyncEnumerator()).MoveNextAsync().AsTask();

    public async ValueTask<FeedEvent> Take()
    {
        Invariant.Holds(await Ready.ConfigureAwait(false));
        _next = null;
        return _events!.Current;
    }

    public async ValueTask DisposeAsync()
    {
        HasEnded = true;
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_events is not null)
            await _events.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }
}

/// <summary>Assigns a watch's partitions to nodes, and merges the streams: one per node. One consumer uses it at a time.</summary>
/// <param name="bookmarks">The watch's progress in the partitions from <paramref name="first"/> on. The owner updates it.</param>
internal sealed class WatchStreams(
    IWatchSources sources,
    TimeProvider time,
    WatchRequest whole,
    int first,
    Bookmark[] bookmarks
) : IAsyncDisposable
{
    /// <summary>How long a node that has failed is avoided.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly List<WatchStream> _streams = [];
    private readonly Dictionary<(int Partition, NodeId Node), (FeedEvent.Gap Gap, Bookmark At)> _gaps = [];
    private readonly Dictionary<(int Partition, NodeId Node), long> _failedAt = [];
    private int _turn;

    public bool HaveStarted => _streams.TrueForAll(stream => stream.HasStarted);

    public FeedEvent.Unavailable? Fault => _streams.Find(stream => stream.Fault is not null)?.Fault;

    /// <summary>Set if no replica of some partition can continue from its bookmark.</summary>
    public FeedEvent.Gap? Gap =>
        _gaps
            .Keys.Where(key =>
                GapAt(key.Partition, key.Node) is not null
                && sources.Of(key.Partition).All(node => GapAt(key.Partition, node) is not null)
            )
            .Select(key => _gaps[key].Gap)
            .FirstOrDefault();

    /// <summary>Reassigns the partitions whose node can no longer serve them. Unaffected streams keep running.</summary>
    public async Task Assign(bool isListing, CancellationToken cancel)
    {
        var current = _streams.SelectMany(s => s.Partitions, (s, p) => (p, s.Node)).ToDictionary();
        var shares = whole.Partitions.ToLookup(partition =>
            current.GetValueOrDefault(partition) is { } node && Usable(partition).Contains(node)
                ? node
                : Usable(partition).Cast<NodeId?>().FirstOrDefault()
        );
        foreach (var outdated in _streams.FindAll(s => s.HasEnded || !shares[s.Node].SequenceEqual(s.Partitions)))
        {
            _streams.Remove(outdated);
            await outdated.DisposeAsync().ConfigureAwait(false);
        }

        foreach (var share in shares.Where(share => !_streams.Exists(s => s.Node == share.Key)))
        {
            int[] partitions = [.. share];
            var after = isListing ? null : Array.ConvertAll(partitions, p => bookmarks[p - first]);
            var request = whole with { Partitions = partitions, After = after };
            _streams.Add(
                new(
                    share.Key,
                    partitions,
                    stop => share.Key is { } node ? sources.Read(node, request, stop) : AwaitReplica(partitions, stop),
                    cancel
                )
            );
        }
    }

    /// <summary>The streams take turns.</summary>
    /// <param name="isOpening">Holds back the streams that have started.</param>
    public async ValueTask<(WatchStream Stream, FeedEvent Event)> Next(bool isOpening)
    {
        var wanted = isOpening ? _streams.FindAll(stream => !stream.HasStarted) : _streams;
        WatchStream? ready = wanted is [var only] ? only : null;
        while (ready is null)
        {
            for (var i = 0; i < wanted.Count && ready is null; i++)
                ready = wanted[_turn = (_turn + 1) % wanted.Count] is { Ready.IsCompleted: true } next ? next : null;
            if (ready is null)
                await Task.WhenAny(wanted.Select(stream => stream.Ready)).ConfigureAwait(false);
        }

        var taken = await ready.Take().ConfigureAwait(false);
        Note(ready, taken);
        return (ready, taken);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var stream in _streams)
            await stream.DisposeAsync().ConfigureAwait(false);
    }

    private void Note(WatchStream stream, FeedEvent taken)
    {
        foreach (var (partition, bookmark) in taken.Marks)
            bookmarks[partition - first] = bookmark;
        stream.HasStarted |= taken.Marks.Length > 0;
        if (taken is FeedEvent.Unavailable or FeedEvent.Available)
            stream.Fault = taken as FeedEvent.Unavailable;
        if (taken is not FeedEvent.Interrupted interrupted)
            return;

        stream.HasEnded = true;
        foreach (var partition in interrupted.Partitions)
        {
            if (interrupted.Cause is { } gap)
                _gaps[(partition, stream.Node!.Value)] = (gap, bookmarks[partition - first]);
            else
                _failedAt[(partition, stream.Node!.Value)] = time.GetTimestamp();
        }
    }

    /// <summary>A node that could not continue from one bookmark may be able to from a later one.</summary>
    private FeedEvent.Gap? GapAt(int partition, NodeId node) =>
        _gaps.TryGetValue((partition, node), out var found) && found.At == bookmarks[partition - first]
            ? found.Gap
            : null;

    private IEnumerable<NodeId> Usable(int partition) =>
        sources
            .Of(partition)
            .Where(node =>
                GapAt(partition, node) is null
                && !(_failedAt.TryGetValue((partition, node), out var at) && time.GetElapsedTime(at) < RetryAfter)
            );

    /// <summary>A placeholder stream for partitions without a replica, so that the others continue.</summary>
    private async IAsyncEnumerable<FeedEvent> AwaitReplica(
        int[] partitions,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        for (var since = time.GetTimestamp(); ; )
        {
            await Task.Delay(RetryAfter, time, cancel).ConfigureAwait(false);
            if (time.GetElapsedTime(since) >= Watcher.CatchUpTimeout)
            {
                since = time.GetTimestamp();
                yield return new FeedEvent.Unavailable($"no replica of partition {partitions[0]} is reachable");
            }
            yield return new FeedEvent.Progress();
        }
    }
}
