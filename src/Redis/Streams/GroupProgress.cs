using Failover.Core.Store.Streams;

namespace Failover.Redis.Streams;

/// <summary>A group's <c>entries-read</c> and <c>lag</c>. As in Redis, they are unknown while deleted entries lie ahead of it.</summary>
internal sealed class GroupProgress(StreamView stream)
{
    private readonly StreamHeader _header = stream.Header;
    private readonly StreamId _firstId = stream.FirstId;
    private readonly int _length = stream.Length;

    public ConsumerGroup Advance(ConsumerGroup group, StreamId delivered) =>
        group with
        {
            LastDeliveredId = delivered,
            EntriesRead =
                group.EntriesRead >= 0 && group.LastDeliveredId >= _firstId && !HasGapsFrom(group.LastDeliveredId)
                    ? group.EntriesRead + 1
                    : AddedThrough(delivered) ?? -1,
        };

    public long? LagOf(ConsumerGroup group) =>
        _header.EntriesAdded == 0 || _length == 0 ? 0
        : group.LastDeliveredId < _firstId && !HasGapsFrom(default) ? _length
        : group.EntriesRead >= 0 && !HasGapsFrom(group.LastDeliveredId) ? _header.EntriesAdded - group.EntriesRead
        : _header.EntriesAdded - AddedThrough(group.LastDeliveredId);

    private bool HasGapsFrom(StreamId id) =>
        _length > 0 && _header.MaxDeletedId >= _firstId && _header.MaxDeletedId >= id;

    /// <summary>The number of entries that were ever added up to an ID, where the ends of the stream show it.</summary>
    private long? AddedThrough(StreamId id) =>
        _header.EntriesAdded == 0 ? 0
        : id == _header.LastId || (_length == 0 && id < _header.LastId) ? _header.EntriesAdded
        : id > _firstId || HasGapsFrom(default) ? null
        : _header.EntriesAdded - _length + (id == _firstId ? 1 : 0);
}
