namespace Failover.Client;

/// <summary>Shutdown requests: the first signal asks for a graceful stop, the second for an immediate one.</summary>
internal sealed class ShutdownSignal : IDisposable
{
    private CancellationTokenSource _requested = new();
    private CancellationTokenSource _insisted = new();

    public CancellationToken Requested => _requested.Token;

    public CancellationToken Insisted => _insisted.Token;

    public void Signal() => (_requested.IsCancellationRequested ? _insisted : _requested).Cancel();

    /// <summary>Clears both requests for the console's next command.</summary>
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
