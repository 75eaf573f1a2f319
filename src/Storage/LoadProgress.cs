using Failover.Core.Memory;

namespace Failover.Storage;

/// <summary>Follows the recovery of a data directory, and ends it before the heap is exhausted. Any thread may read it.</summary>
internal sealed class LoadProgress(MemoryBudget budget)
{
    /// <summary>Beyond this part of the heap, the node could not run even if the rest fitted.</summary>
    private const double MaxHeapUse = 0.92;
    private const long CheckEveryBytes = 1 << 20;

    private readonly long _heapLimit = MemoryBudget.OfProcess.Total;
    private long _total;
    private long _read;
    private long _checked;

    /// <summary>Limits the log entries and sessions that the replicas keep during the replay.</summary>
    public NodeMemory Memory { get; } = new(budget);

    /// <summary>The size of the files to read.</summary>
    public long TotalBytes => Volatile.Read(ref _total);

    /// <summary>Between 0 and 1. The newest segments are preallocated, so it may end below 1.</summary>
    public double Fraction => Math.Min(1, (double)Volatile.Read(ref _read) / Math.Max(1, TotalBytes));

    /// <summary>The error for a load that has run out of memory. It assumes that the remaining files are like those read.</summary>
    public string TooLarge
    {
        get
        {
            var data = (long)(_heapLimit / (Fraction > 0 ? Fraction : 0.5));
            return $"its data does not fit into this process's {_heapLimit >> 20} MiB of heap. The node needs about {(data + (data / 2)) >> 20} MiB to start, "
                + $"and {budget.TotalFor(data) >> 20} MiB to accept new data; in a container, the heap is 75% of the memory limit. No data was lost";
        }
    }

    public void Expect(long bytes) => Interlocked.Add(ref _total, bytes);

    /// <exception cref="InsufficientMemoryException">The data does not fit.</exception>
    public void Advance(long bytes)
    {
        if (Interlocked.Add(ref _read, bytes) - _checked < CheckEveryBytes)
            return;
        _checked = _read;
        if (IsExhausted(collect: false) && IsExhausted(collect: true))
            throw new InsufficientMemoryException();
    }

    private bool IsExhausted(bool collect) => GC.GetTotalMemory(collect) > _heapLimit * MaxHeapUse;
}
