namespace Failover.Node.Feed;

/// <summary>The recent changes of all partitions on this node, in the order in which they were applied.</summary>
/// <remarks>
/// The event loop is the only writer. It appends without a lock, and locks once per batch to publish. Watchers pull at their own pace,
/// so a slow one holds nothing back. An offset is a block number in the high 32 bits and a byte index in the low ones.
/// </remarks>
internal sealed partial class History(long maxBytes, LargeValues large)
{
    private readonly Lock _lock = new();
    private readonly LargeValues _large = large;
    private readonly Dictionary<long, HistoryBlock> _blocks = [];
    private readonly Dictionary<KeyFilter, Topic> _topics = [];
    private readonly FilterIndex<Topic> _index = new();
    private volatile PartitionFeed?[] _partitions = [];
    private HistoryBlock _current = new(0, large);
    private HistoryBlock? _spare;
    private long _oldestBlock = 1;
    private long _closedBytes;
    private long _head;
    private Signal? _advanced;

    /// <summary>Shared by the readers with the same filter.</summary>
    private sealed class Topic
    {
        public int Readers { get; set; }

        public Signal? Signal { get; set; }
    }

    public long Size => Volatile.Read(ref _closedBytes) + _current.Size + _large.Size;

    public PartitionFeed? this[int partition] => _partitions.ElementAtOrDefault(partition);

    /// <summary>Registers a replica that has applied its log through <paramref name="at"/>. Call it on the event loop.</summary>
    public PartitionFeed Attach(PartitionId partition, Position at, Func<Bytes?, Task<PartitionListing>> list)
    {
        lock (_lock)
        {
            var partitions = _partitions;
            Array.Resize(ref partitions, Math.Max(partitions.Length, partition.Value + 1));
            var feed = partitions[partition.Value] = new PartitionFeed(this, partition.Value, list);
            _partitions = partitions;
            if (_blocks.Count == 0)
                OpenBlock(0, keepBytes: 0);
            feed.Reset(at);
            return feed;
        }
    }

    public void Append(int partition, ChangeKind kind, in Item item)
    {
        while (!_current.TryAppend(partition, kind, item))
        {
            lock (_lock)
            {
                Publish(_partitions[partition]!);
                OpenBlock(HistoryBlock.SizeOf(item), keepBytes: maxBytes - HistoryBlock.Capacity);
            }
        }
    }

    /// <inheritdoc cref="LargeValues.MakeRoomFor"/>
    public void MakeRoomFor(in Value value) => _large.MakeRoomFor(value);

    public void EndEntry(Position entry) => _current.EndEntry(entry);

    public void Publish(PartitionFeed partition)
    {
        lock (_lock)
        {
            var block = _head - (int)_head;
            for (var at = (int)_head; at < _current.Length && !_index.IsEmpty; at = _current.Next(at))
                _index.Visit(_current.KeyAt(at), block + at, static (topic, offset) => topic.Signal?.Fire(offset));
            _head = block + _current.Length;
            partition.Span.Published = partition.Last;
            _advanced?.Fire(_head);
        }
    }

    /// <summary>Begins a new span of one partition. The history of the others is kept.</summary>
    public void Restart(PartitionFeed partition, Position at)
    {
        lock (_lock)
        {
            End(partition);
            partition.Span = new LogSpan(at, _head);
        }
    }

    public void Detach(PartitionFeed partition)
    {
        lock (_lock)
        {
            End(partition);
            if (_partitions[partition.Index] == partition)
                _partitions[partition.Index] = null;
        }
    }

    /// <inheritdoc cref="PartitionFeed.List"/>
    public Task<PartitionListing?> List(int partition, Bytes? key) =>
        this[partition]?.List(key) ?? Task.FromResult<PartitionListing?>(null);

    public void WakeAll()
    {
        lock (_lock)
        {
            _advanced?.Fire(_head);
            foreach (var topic in _topics.Values)
                topic.Signal?.Fire(_head);
        }
    }

    /// <returns>A task that completes when the partition may have reached the position. Null if it has, or has no replica here.</returns>
    public Task? WaitFor(int partition, Position position)
    {
        lock (_lock)
            return this[partition]?.Span.Published < position ? (_advanced = Armed(_advanced)).Task : null;
    }

    private void End(PartitionFeed partition)
    {
        Publish(partition);
        partition.Span.To = _head;
        WakeAll();
    }

    private Signal Armed(Signal? signal) => signal is { FiredAt: null } ? signal : new Signal(_head);

    private void OpenBlock(int recordBytes, long keepBytes)
    {
        _closedBytes += _current.Size;
        while (_closedBytes > keepBytes && _blocks.Remove(_oldestBlock, out var evicted))
        {
            _oldestBlock++;
            _closedBytes -= evicted.Size;
            if (evicted.Readers == 0)
                (_spare = evicted).Clear();
        }

        var capacity = Math.Max(recordBytes, HistoryBlock.Capacity);
        (_current, _spare) = (_spare?.Size == capacity ? _spare : new HistoryBlock(capacity, _large), null);
        foreach (var partition in _partitions)
            _current.Preceding.Add(partition is null ? 0 : partition.Last.Sequence + (partition.IsInEntry ? 1 : 0));
        _head = ((_head >> 32) + 1) << 32;
        _blocks.Add(_head >> 32, _current);
    }
}
