namespace Failover.Node.Feed;

/// <summary>
/// Fires once, at the first record from <paramref name="from"/> on that matches a filter. Its waiters skip the records in between,
/// even evicted ones. Guarded by the history's lock.
/// </summary>
internal sealed class Signal(long from) : IThreadPoolWorkItem
{
    private readonly TaskCompletionSource _fired = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public long From => from;

    public long? FiredAt { get; private set; }

    public Task Task => _fired.Task;

    /// <summary>Costs the event loop one work item, however many watchers wait.</summary>
    public void Fire(long at)
    {
        if (FiredAt is not null)
            return;
        FiredAt = at;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => _fired.SetResult();
}
