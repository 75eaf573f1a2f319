using Akka.Actor;
using Failover.Core.Membership;
using Failover.Transport.Sockets;

namespace Failover.Node.Heartbeats;

/// <summary>Applies the TLS of the remoting port to heartbeat connections.</summary>
/// <remarks>
/// Release 0.4.0 has no TLS on this port. So its nodes are dialed without it, and plaintext is accepted while one of them is admitted.
/// Admission runs over the remoting port, so an outsider cannot claim to be such a node. Any thread may use it.
/// </remarks>
/// <param name="admitted">The admitted nodes.</param>
internal sealed class HeartbeatTls(PeerTls tls, Func<IEnumerable<NodeInfo>> admitted)
{
    /// <summary>The type of a TLS handshake record. A heartbeat frame begins with its length, whose first byte is 0.</summary>
    public const byte FirstByte = 22;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    public bool AllowsPlaintext => !admitted().All(IsSupportedBy);

    /// <returns>Null without TLS between nodes.</returns>
    public static HeartbeatTls? Of(ActorSystem system, Membership.PeerDirectory directory) =>
        TransportState.Of(system).Tls is { } tls ? new(tls, () => directory.Nodes.Values) : null;

    /// <exception cref="IOException">The handshake failed, and the socket is closed.</exception>
    public async Task Dial(LoopSocket socket, NodeInfo peer)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout);
        if (IsSupportedBy(peer))
            await tls.Dial(socket, Address.Parse(peer.Address).Host, timeout.Token).ConfigureAwait(false);
    }

    /// <inheritdoc cref="Dial"/>
    public async Task Admit(LoopSocket socket)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout);
        await Task.Run(() => tls.Admit(socket, timeout.Token), CancellationToken.None).ConfigureAwait(false);
    }

    private static bool IsSupportedBy(NodeInfo node) => node.NewestLevel >= ProtocolLevel.SafeDefaults;
}
