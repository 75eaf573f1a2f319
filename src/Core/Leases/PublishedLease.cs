namespace Failover.Core.Leases;

/// <param name="Epoch">For which the voters granted it.</param>
/// <param name="HeldUntil">Null when no majority grants it.</param>
internal sealed record Lease(Epoch Epoch, Instant? HeldUntil)
{
    public static Lease None { get; } = new(Epoch.None, null);
}

/// <summary>
/// The lease of one partition as this node holds it now. The voter publishes it; the replica reads it before each step.
/// So the replica knows of a renewal without being woken, and of a loss without waiting for a message.
/// </summary>
/// <remarks>One thread publishes, one awaits, any reads.</remarks>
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

    /// <summary>In force for every step of the replica that begins after this returned.</summary>
    /// <returns>Whether the replica waits for it and must be told.</returns>
    public bool Publish(Lease lease)
    {
        if (_lease == lease)
            return false;
        // A full fence: either Await finds this lease, or this finds that somebody waits.
        Interlocked.Exchange(ref _lease, lease);
        return Volatile.Read(ref _awaited) != 0 && Interlocked.Exchange(ref _awaited, 0) != 0;
    }

    /// <summary>Asks to be told of the next lease.</summary>
    /// <returns>False if there is another one than <paramref name="known"/> already.</returns>
    public bool Await(Lease known)
    {
        Interlocked.Exchange(ref _awaited, 1);
        return ReferenceEquals(Volatile.Read(ref _lease), known);
    }
}
