using Failover.Core.Store.Records;

namespace Failover.Node.Feed;

/// <summary>The newest values that are too large to copy into the history. One thread adds; any thread reads.</summary>
/// <remarks>
/// They have their own budget, so a busy large value does not evict the history of other keys. Each version of a collection
/// counts in full, because that is all that bounds the memory it keeps alive. One long queue would therefore use up the budget
/// with each push, so lists, sets, sorted sets and streams have a second one.
/// </remarks>
internal sealed class LargeValues(long maxBytes)
{
    private readonly Ring _documents = new(maxBytes / 2);
    private readonly Ring _sequences = new(maxBytes / 2);

    public long Size => _documents.Size + _sequences.Size;

    /// <returns>The number for <see cref="Find"/>.</returns>
    public long Add(in Value value) => RingOf(value.Type).Add(value);

    /// <summary>
    /// Evicts now what the value's next version will evict. A collection above the budget then has no earlier version, and is edited
    /// in place.
    /// </summary>
    public void MakeRoomFor(in Value value) => RingOf(value.Type).MakeRoom(value.Size);

    /// <returns>No value if it was evicted.</returns>
    public Value Find(DataType type, long number) => RingOf(type).Find(number);

    private Ring RingOf(DataType type) => type is RecordType ? _sequences : _documents;

    private sealed class Ring(long maxBytes)
    {
        private const int MaxCount = 4096;

        private readonly Lock _lock = new();
        private readonly PinnedValue[] _ring = new PinnedValue[MaxCount];
        private long _oldest;
        private long _next;
        private long _bytes;

        public long Size => Volatile.Read(ref _bytes);

        public long Add(in Value value)
        {
            MakeRoom(value.Size);
            lock (_lock)
            {
                _bytes += value.Size;
                _ring[_next % MaxCount] = new PinnedValue(value);
                return _next++;
            }
        }

        public void MakeRoom(long bytes)
        {
            while (_next - _oldest == MaxCount || (_bytes + bytes > maxBytes && _oldest < _next))
            {
                PinnedValue evicted;
                lock (_lock)
                {
                    ref var oldest = ref _ring[_oldest++ % MaxCount];
                    (evicted, oldest) = (oldest, default);
                    _bytes -= evicted.Size;
                }

                evicted.Release();
            }
        }

        public Value Find(long number)
        {
            lock (_lock)
                return number >= _oldest ? _ring[number % MaxCount].Share() : default;
        }
    }
}
