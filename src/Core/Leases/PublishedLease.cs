namespace Failover.Core.Leases;

/// <param name="Epoch">The epoch that the voters granted it for.</param>
/// <param name="HeldUntil">Null when no majority grants it.</param>
internal sealed record Lease(Epoch Epoch, Instant? HeldUntil)
{
    public static Lease None { get; } = new(Epoch.None, null);
}

/// <summary>
/// This node's current lease on one partition. The voter publishes it, and the replica reads it before each step. So the replica sees a
/// renewal without a wake-up, and a loss without waiting for a message.
/// </summary>
/// <remarks>One publisher, one waiter, any number of readers.</remarks>
internal sealed class PublishedLease
{
    private Lease _lease = Lease.None;
    private int _awaited;

    /// <summary>The previous primary may still be serving. Set before the replica learns of its promotion.</summary>
    internal bool AwaitsPredecessor
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public Lease Current => Volatile.Read(ref _lease);

    /// <summary>Takes effect for every replica step that begins after this returns.</summary>
    /// <returns>Whether the replica is waiting and must be notified.</returns>
    public bool Publish(Lease lease)
    {
        if (_lease == lease)
            return false;
        // A full fence: either Await sees this lease, or this sees the waiter.
        Interlocked.Exchange(ref _lease, lease);
        return Volatile.Read(ref _awaited) != 0 && Interlocked.Exchange(ref _awaited, 0) != 0;
    }

    /// <summary>Requests a notification of the next lease.</summary>
    /// <returns>False if the lease already differs from <paramref name="known"/>.</returns>
    public bool Await(Lease known)
    {
        Interlocked.Exchange(ref _awaited, 1);
        return ReferenceEquals(Volatile.Read(ref _lease), known);
    }
}
