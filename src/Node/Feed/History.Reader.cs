namespace Failover.Node.Feed;

/// <summary>A log entry's matching changes: the last state of each key.</summary>
/// <param name="Index">The index of its partition among the reader's partitions.</param>
internal sealed record MatchedEntry(int Index, Position Position, FeedEvent.Change[] Changes);

internal sealed partial class History
{
    /// <summary>One watcher's cursor. It starts at the head. One thread uses it at a time.</summary>
    public sealed class Reader : IDisposable
    {
        private readonly History _history;
        private readonly KeyFilter _filter;
        private readonly Topic _topic;
        private readonly int[] _partitions;

        /// <summary>Null where this node has no replica, and then <see cref="Seek"/> fails.</summary>
        private readonly LogSpan[] _spans;
        private Signal _signal;
        private long _offset;

        /// <summary>The matches of an entry whose last record has not been read yet.</summary>
        private OrderedDictionary<Bytes, FeedEvent.Change>? _open;
        private int _openPartition;

        /// <param name="partitions">In ascending order.</param>
        public Reader(History history, KeyFilter filter, int[] partitions)
        {
            (_history, _filter, _partitions) = (history, filter, partitions);
            lock (history._lock)
            {
                if (!history._topics.TryGetValue(filter, out var topic))
                    history._index.Add(filter, history._topics[filter] = topic = new Topic());
                topic.Readers++;
                _spans = Array.ConvertAll(partitions, partition => history[partition]?.Span!);
                (_topic, _offset) = (topic, history._head);
                _signal = topic.Signal = history.Armed(topic.Signal);
            }
        }

        /// <summary>Completes when <see cref="Read"/> may find more.</summary>
        public Task More { get; private set; } = Task.CompletedTask;

        /// <summary>A span has ended, and <see cref="Read"/> has returned all of its changes.</summary>
        public bool IsFinished { get; private set; }

        public bool HasEnded
        {
            get
            {
                lock (_history._lock)
                    return Array.Exists(_spans, span => span.HasEnded);
            }
        }

        /// <summary>Moves back to the newest block from which every change after the bookmarks can be read. Call it first.</summary>
        /// <param name="bookmarks">Null to stay at the head.</param>
        /// <returns>Null on success.</returns>
        public FeedEvent.Interrupted? Seek(Bookmark[]? bookmarks)
        {
            if (_partitions.Where((_, i) => _spans[i] is null).ToArray() is [_, ..] missing)
                return new(missing);
            if (bookmarks is null)
                return null;
            lock (_history._lock)
            {
                var gaps = bookmarks.Select(SeekOne).ToArray();
                return Array.Find(gaps, gap => gap is not null) is { } first
                    ? new([.. _partitions.Where((_, i) => gaps[i] == first)], first)
                    : null;
            }
        }

        /// <summary>Reads at most one block. If nothing is left to read, advances the bookmarks to the head instead.</summary>
        /// <returns>Null if unread records were evicted.</returns>
        public List<MatchedEntry>? Read(Bookmark[] bookmarks)
        {
            HistoryBlock? block;
            long head;
            lock (_history._lock)
            {
                head = _history._head;
                if (_open is null && _offset >= _signal.From)
                    _offset = Math.Max(_offset, _signal.FiredAt ?? head);
                _signal = _topic.Signal = _history.Armed(_topic.Signal);
                if (_offset == head)
                {
                    More = (_open is null ? _signal : _history._advanced = _history.Armed(_history._advanced)).Task;
                    for (var i = 0; i < bookmarks.Length; i++)
                    {
                        IsFinished |= _spans[i].HasEnded;
                        if (_spans[i].Published > bookmarks[i].Entry)
                            bookmarks[i] = new Bookmark(_spans[i].Published);
                    }
                    return [];
                }
                if (!_history._blocks.TryGetValue(_offset >> 32, out block))
                    return null;
                block.Readers++;
            }

            var isNewest = _offset >> 32 == head >> 32;
            var entries = Scan(block, (int)_offset, isNewest ? (int)head : block.Length);
            (_offset, More) = (isNewest ? head : ((_offset >> 32) + 1) << 32, Task.CompletedTask);
            lock (_history._lock)
                block.Readers--;
            return entries;
        }

        public void Dispose()
        {
            lock (_history._lock)
            {
                if (--_topic.Readers == 0 && _history._topics.Remove(_filter))
                    _history._index.Remove(_filter);
            }
        }

        private FeedEvent.Gap? SeekOne(Bookmark bookmark, int index)
        {
            var (span, number) = (_spans[index], _offset >> 32);
            if (bookmark.Completed < span.Start.Sequence || number < _history._oldestBlock)
                return FeedEvent.Gap.Compacted;
            while (
                number << 32 > span.From && _history._blocks[number].Preceding[_partitions[index]] > bookmark.Completed
            )
                if (--number < _history._oldestBlock)
                    return FeedEvent.Gap.Compacted;
            _offset = number << 32;
            return span.Contains(bookmark.Entry) ? null : FeedEvent.Gap.Diverged;
        }

        private List<MatchedEntry> Scan(HistoryBlock block, int from, int to)
        {
            List<MatchedEntry> entries = [];
            for (var at = from; at < to; at = block.Next(at))
            {
                var header = block.HeaderAt(at);

                // A replica that fails in the middle of an entry never ends it.
                if (header.Partition != _openPartition)
                    (_open, _openPartition) = (null, header.Partition);
                if (
                    _filter.Matches(block.KeyAt(at))
                    && IndexOf(header.Partition, (_offset >> 32 << 32) + at) >= 0
                    && block.CopyAt(at) is var change
                )
                    (_open ??= [])[change.Key] = change;
                if (_open is null || header.Entry == Position.Zero)
                    continue;
                if (IndexOf(header.Partition, (_offset >> 32 << 32) + at) is >= 0 and var index)
                    entries.Add(new(index, header.Entry, [.. _open.Values]));
                _open = null;
            }
            return entries;
        }

        /// <returns>Negative if the record at this offset is not in one of this reader's spans.</returns>
        private int IndexOf(int partition, long offset) =>
            Array.BinarySearch(_partitions, partition) is >= 0 and var i
            && offset >= _spans[i].From
            && offset < _spans[i].To
                ? i
                : -1;
    }
}
