using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Failover.Transport.Clients;

/// <summary>A port whose clients are connected on a loop's thread (<see cref="LoopClient"/>).</summary>
internal sealed class LoopListener : IConnectionListener
{
    private const int Backlog = 512;
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(1);

    private readonly Socket _listener;
    private readonly ActorLoop _loop;

    /// <exception cref="AddressInUseException">Another process has the port.</exception>
    public LoopListener(IPEndPoint at, ActorLoop loop)
    {
        _loop = loop;
        _listener = ListeningSocket.For(at.Address);
        ListeningSocket.EnableKeepAlive(_listener);
        try
        {
            _listener.Bind(at);
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }

        _listener.Listen(Backlog);
        EndPoint = _listener.LocalEndPoint!;
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            try
            {
                return new LoopClient(new(await _listener.AcceptAsync(cancellationToken), _loop), _loop);
            }
            catch (Exception ended)
                when (ended
                        is ObjectDisposedException
                            or SocketException { SocketErrorCode: SocketError.OperationAborted }
                )
            {
                return null;
            }
            catch (SocketException)
            {
                // The client has gone again, or there is no room for another file just now.
                await Task.Delay(RestAfterFailure, cancellationToken);
            }
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _listener.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => UnbindAsync(CancellationToken.None);
}
