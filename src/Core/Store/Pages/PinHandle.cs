namespace Failover.Core.Store.Pages;

/// <summary>A reader's share of a pin. If the reader does not dispose it, the garbage collector releases it.</summary>
/// <remarks>
/// The readers of a snapshot are on many threads, and its messages may never arrive. So whatever is read under a handle is copied
/// out of the pages, and <see cref="ThrowIfDisposed"/> follows the copy. That call also keeps the handle reachable until then.
/// </remarks>
internal sealed class PinHandle(PinChain.Pin pin) : IDisposable
{
    private PinChain.Pin? _pin = pin;

    ~PinHandle() => Release();

    public PinHandle Share()
    {
        var shared = new PinHandle(Current.Share());
        GC.KeepAlive(this);
        return shared;
    }

    public bool IsRevoked => Volatile.Read(ref _pin)?.IsRevoked == true;

    /// <exception cref="SnapshotRevokedException">What was read may be the content of reused pages.</exception>
    public void ThrowIfDisposed()
    {
        Volatile.ReadBarrier();
        Current.ThrowIfRevoked();
    }

    /// <inheritdoc cref="PinChain.Pin.Revoke"/>
    public void Revoke() => Volatile.Read(ref _pin)?.Revoke();

    public void Dispose()
    {
        Release();
        GC.SuppressFinalize(this);
    }

    private PinChain.Pin Current => Volatile.Read(ref _pin) ?? throw new ObjectDisposedException("snapshot");

    private void Release() => Interlocked.Exchange(ref _pin, null)?.Release();
}
