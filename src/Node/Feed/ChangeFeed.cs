namespace Failover.Node.Feed;

/// <summary>The state that a node's watchers share. Thread-safe.</summary>
internal sealed class ChangeFeed
{
    private const long MaxBytes = 64 << 20;

    private volatile string?[] _faults = [];

    /// <param name="maxBytes">Half is for the history, and half for its large values.</param>
    public ChangeFeed(TimeProvider time, long maxBytes = MaxBytes)
    {
        Time = time;
        var half = Math.Min(MaxBytes, maxBytes) / 2;
        History = new(half, new LargeValues(half));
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
