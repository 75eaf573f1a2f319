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

    /// <returns>No value if it was evicted.</returns>
    public Value Find(DataType type, long number) => RingOf(type).Find(number);

    private Ring RingOf(DataType type) => type is RecordType ? _sequences : _documents;

    private sealed class Ring(long maxBytes)
    {
        private const int MaxCount = 4096;

        private readonly Value[] _ring = new Value[MaxCount];
        private long _oldest;
        private long _next;
        private long _bytes;

        public long Size => Volatile.Read(ref _bytes);

        public long Add(in Value value)
        {
            _bytes += value.Size;
            while (_next - _oldest == MaxCount || (_bytes > maxBytes && _oldest < _next))
            {
                ref var evicted = ref _ring[(Interlocked.Increment(ref _oldest) - 1) % MaxCount];
                _bytes -= evicted.Size;
                evicted = default;
            }
            _ring[_next % MaxCount] = value;
            return _next++;
        }

        public Value Find(long number)
        {
            // The copy may be torn, but only if the check after it fails.
            var value = _ring[number % MaxCount];
            Interlocked.MemoryBarrier();
            return number >= Volatile.Read(ref _oldest) ? value : default;
        }
    }
}
