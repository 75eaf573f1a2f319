namespace Failover.Client;

/// <summary>The user's wish to end: the first time in good order, the second time at once.</summary>
internal sealed class ShutdownSignal : IDisposable
{
    private CancellationTokenSource _requested = new();
    private CancellationTokenSource _insisted = new();

    public CancellationToken Requested => _requested.Token;

    public CancellationToken Insisted => _insisted.Token;

    public void Signal() => (_requested.IsCancellationRequested ? _insisted : _requested).Cancel();

    /// <summary>Begins anew, for the next command of the console.</summary>
    public void Reset()
    {
        Dispose();
        (_requested, _insisted) = (new(), new());
    }

    public void Dispose()
    {
        _requested.Dispose();
        _insisted.Dispose();
    }
}
