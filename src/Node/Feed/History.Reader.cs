namespace Failover.Node.Feed;

/// <summary>A log entry's matching changes: the last state of each key.</summary>
internal sealed record MatchedEntry(int Partition, Position Position, FeedEvent.Change[] Changes);

internal sealed partial class History
{
    /// <summary>One watcher's cursor. It starts at the head. One thread uses it at a time.</summary>
    public sealed class Reader : IDisposable
    {
        private readonly History _history;
        private readonly KeyFilter _filter;
        private readonly Topic _topic;
        private readonly int _firstPartition;
        private Signal _signal;
        private long _offset;

        /// <summary>The matches of an entry whose last record has not been read yet.</summary>
        private OrderedDictionary<Bytes, FeedEvent.Change>? _open;
        private int _openPartition;

        public Reader(History history, KeyFilter filter, int firstPartition)
        {
            (_history, _filter, _firstPartition) = (history, filter, firstPartition);
            lock (history._lock)
            {
                if (!history._topics.TryGetValue(filter, out var topic))
                    history._index.Add(filter, history._topics[filter] = topic = new Topic());
                topic.Readers++;
                (_topic, _offset) = (topic, history._head);
                _signal = topic.Signal = history.Armed(topic.Signal);
            }
        }

        /// <summary>Completes when <see cref="Read"/> may find more.</summary>
        public Task More { get; private set; } = Task.CompletedTask;

        /// <summary>Moves back to the newest block from which every change after the bookmarks can be read.</summary>
        /// <returns>Null on success.</returns>
        public FeedEvent.Gap? Seek(Bookmark[] bookmarks)
        {
            lock (_history._lock)
            {
                var number = _history._head >> 32;
                for (var i = 0; i < bookmarks.Length; i++)
                {
                    while (_history._blocks[number].Preceding[_firstPartition + i] > bookmarks[i].Completed)
                        if (--number < _history._oldestBlock)
                            return FeedEvent.Gap.Compacted;
                    if (!_history[_firstPartition + i]!.Contains(bookmarks[i].Entry))
                        return FeedEvent.Gap.Diverged;
                }
                _offset = number << 32;
                return null;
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
                        if (_history[_firstPartition + i]!.Published is var last && last > bookmarks[i].Entry)
                            bookmarks[i] = new Bookmark(last);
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

        private List<MatchedEntry> Scan(HistoryBlock block, int from, int to)
        {
            List<MatchedEntry> entries = [];
            for (var at = from; at < to; at = block.Next(at))
            {
                var header = block.HeaderAt(at);

                // A replica that fails in the middle of an entry never ends it.
                if (header.Partition != _openPartition)
                    (_open, _openPartition) = (null, header.Partition);
                if (_filter.Matches(block.KeyAt(at)) && block.CopyAt(at) is var change)
                    (_open ??= [])[change.Key] = change;
                if (_open is null || header.Entry == Position.Zero)
                    continue;
                entries.Add(new(header.Partition, header.Entry, [.. _open.Values]));
                _open = null;
            }
            return entries;
        }
    }
}
