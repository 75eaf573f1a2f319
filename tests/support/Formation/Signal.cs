namespace Failover.Formation;

/// <summary>Wakes whoever waits for something to have changed.</summary>
public sealed class Signal
{
    private TaskCompletionSource _changed = New();

    public void Set() => Interlocked.Exchange(ref _changed, New()).SetResult();

    /// <exception cref="TaskCanceledException">It did not come true in time.</exception>
    public async Task Until(Func<bool> condition, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        while (true)
        {
            var changed = Volatile.Read(ref _changed);
            if (condition())
                return;
            await changed.Task.WaitAsync(limit.Token);
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
