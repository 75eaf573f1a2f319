using System.Net;
using System.Net.Sockets;

namespace Failover.EndToEnd.Outages;

/// <summary>Forwards one loopback port to another. While it is cut, connections stay open and nothing arrives.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener;
    private volatile TaskCompletionSource? _cut;

    public Relay(int from, int to)
    {
        _listener = new TcpListener(IPAddress.Loopback, from);
        _listener.Start();
        _ = Accept(to);
    }

    public void Cut() => _cut = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Restore() => _cut?.TrySetResult();

    public void Dispose()
    {
        Restore();
        _listener.Dispose();
    }

    /// <summary>Ends when the listener is disposed. A connection ends when either side closes or fails.</summary>
    private async Task Accept(int to)
    {
        while (true)
            _ = Forward(await _listener.AcceptTcpClientAsync(), to);
    }

    private async Task Forward(TcpClient accepted, int to)
    {
        using TcpClient near = accepted,
            far = new() { NoDelay = true };
        await far.ConnectAsync(IPAddress.Loopback, to);
        await Task.WhenAny(Copy(near.GetStream(), far.GetStream()), Copy(far.GetStream(), near.GetStream()));
    }

    private async Task Copy(NetworkStream from, NetworkStream to)
    {
        var buffer = new byte[16384];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            await (_cut?.Task ?? Task.CompletedTask);
            await to.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
