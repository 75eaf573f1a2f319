using System.Net;
using Failover.Node.Membership;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace Failover.Node.Hosting;

/// <summary>
/// Kestrel's transport. Redis connections run on the replicas' thread. The node's ports accept up to <see cref="ConnectionLimit"/> clients,
/// and a few more to send them an error. The rest wait in the backlog, and use no file descriptor.
/// </summary>
internal sealed class BoundedTransport(
    IOptions<SocketTransportOptions> options,
    ILoggerFactory loggers,
    HttpAddress address,
    IServiceProvider services
) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private readonly SocketTransportFactory _sockets = new(options, loggers);

    /// <summary>The node has started before its server listens.</summary>
    private ActorLoop DataLoop =>
        LoopDispatcher.LoopOf(services.GetRequiredService<NodeSystem>().Actors, LoopDispatcher.Data);

    public bool CanBind(EndPoint endpoint) => _sockets.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        var limit = address.LimitOf(endpoint);
        var listener = address.IsOnLoop(endpoint)
            ? new LoopListener((IPEndPoint)endpoint, DataLoop)
            : await _sockets.BindAsync(endpoint, cancellationToken);
        return limit is null ? listener : new Listener(listener, limit);
    }

    private sealed class Listener(IConnectionListener sockets, ConnectionLimit limit) : IConnectionListener
    {
        /// <summary>How many excess connections may be open at once to receive the error.</summary>
        private const int Refused = 4;

        private TaskCompletionSource _changed = NewSignal();
        private int _open;
        private volatile bool _isEnding;

        public EndPoint EndPoint => sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                // Read the signal before the count, so that a disconnect in between is not missed.
                var changed = Volatile.Read(ref _changed).Task;
                var open = Volatile.Read(ref _open);
                if (open == 0 || open < limit.Max + Refused || _isEnding)
                    break;
                await changed.WaitAsync(cancellationToken);
            }

            var connection = await sockets.AcceptAsync(cancellationToken);
            if (connection is null)
                return null;
            Interlocked.Increment(ref _open);
            connection.ConnectionClosed.Register(() =>
            {
                Interlocked.Decrement(ref _open);
                Signal();
            });
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            _isEnding = true;
            Signal();
            return sockets.UnbindAsync(cancellationToken);
        }

        public ValueTask DisposeAsync() => sockets.DisposeAsync();

        private void Signal() => Interlocked.Exchange(ref _changed, NewSignal()).SetResult();

        private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
