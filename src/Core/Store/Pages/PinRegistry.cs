namespace Failover.Core.Store.Pages;

/// <summary>The memory that the pins of all maps in a pool keep, and the pins that may be revoked to free it. Thread-safe.</summary>
internal sealed class PinRegistry
{
    private readonly Lock _lock = new();

    /// <summary>From the oldest to the newest.</summary>
    private readonly LinkedList<PinChain.Pin> _revocable = [];
    private long _keptBytes;

    /// <inheritdoc cref="PageSpace.KeptBytes"/>
    public long KeptBytes => Volatile.Read(ref _keptBytes);

    public void AddKept(long bytes) => Interlocked.Add(ref _keptBytes, bytes);

    public LinkedListNode<PinChain.Pin> Add(PinChain.Pin pin)
    {
        lock (_lock)
            return _revocable.AddLast(pin);
    }

    public void Remove(LinkedListNode<PinChain.Pin> entry)
    {
        lock (_lock)
            _revocable.Remove(entry);
    }

    /// <summary>Revokes the oldest pin on a map that has kept pages.</summary>
    /// <returns>False if there is none.</returns>
    public bool RevokeOldest() => RevokeFirst(pin => pin.Space.KeptBytes > 0);

    public void RevokeAll(PageSpace space)
    {
        while (RevokeFirst(pin => pin.Space == space)) { }
    }

    private bool RevokeFirst(Func<PinChain.Pin, bool> matches)
    {
        PinChain.Pin? first;
        lock (_lock)
            first = _revocable.FirstOrDefault(matches);
        first?.Revoke();
        return first is not null;
    }
}

/// <summary>A snapshot was read after it had lost its pin.</summary>
internal sealed class SnapshotRevokedException()
    : Exception("the snapshot was dropped, because the node needed its memory");
