using System.Collections.Concurrent;
using Failover.Core.Store;

namespace Failover.Client.Api;

/// <summary>
/// How far the logs had come, according to <c>Failover-Position</c>. A write carries this, so that a node can distinguish it from the
/// retry of a write that it has forgotten. Thread-safe.
/// </summary>
/// <remarks>A formation with many partitions reports only one in each response, as <c>PARTITION/COUNT=POSITION</c>.</remarks>
internal sealed class KnownPositions
{
    private readonly ConcurrentDictionary<int, string> _byPartition = new();
    private volatile string? _latest;
    private volatile int _partitions;

    public bool IsEmpty => _latest is null;

    public void Learn(string header)
    {
        if (
            header.Contains('=', StringComparison.Ordinal)
            && header.Split('/', '=') is [var first, var second, _]
            && int.TryParse(first, out var partition)
            && int.TryParse(second, out var count)
        )
            (_byPartition[partition], _partitions) = (header, count);
        _latest = header;
    }

    /// <returns>Null if nothing is known about the slot's partition.</returns>
    public string? Of(int? slot) =>
        slot is { } known && _partitions > 0
            ? _byPartition.GetValueOrDefault(SlotHash.PartitionOf(known, _partitions))
            : _latest;
}
