namespace Failover.Node.Feed;

/// <summary>The state that a node's watchers share. Thread-safe.</summary>
internal sealed class ChangeFeed
{
    private volatile string?[] _faults = [];

    public ChangeFeed(TimeProvider time, long? historyBytes = null)
    {
        Time = time;
        var bytes = historyBytes ?? Math.Min(32L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 64);
        History = new(bytes, new LargeValues(bytes));
        Listings = new(History);
    }

    public TimeProvider Time { get; }

    public History History { get; }

    public PrefixListings Listings { get; }

    /// <summary>For each partition, why the local replica may be missing changes; null if it is up to date.</summary>
    public string?[] Faults
    {
        get => _faults;
        set
        {
            if (!Interlocked.Exchange(ref _faults, value).SequenceEqual(value))
                History.WakeAll();
        }
    }
}
