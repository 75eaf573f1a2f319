using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Failover.Core;
using Failover.Core.Membership;
using Failover.Core.Replication;

namespace Failover.Transport.Peers;

/// <summary>
/// Sends replication messages over Akka.Remote's connections, bypassing its envelopes, acknowledgements and queues,
/// which would dominate the cost of small writes.
/// </summary>
/// <remarks>Thread-safe. Without a connection, the caller sends through Akka.Remote, which opens one.</remarks>
internal sealed class ReplicaChannel(ExtendedActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<(string?, int?), LoopConnection> _open = new();

    /// <summary>Acknowledgements return on the connection that brought the entries, so TCP's own need no packets.</summary>
    private readonly ConcurrentDictionary<NodeId, LoopConnection> _inbound = new();
    private readonly WireSerializer _wire = new(system);
    private readonly Passport _passport = Passport.Of(system);

    private sealed class Provider : ExtensionIdProvider<ReplicaChannel>
    {
        public override ReplicaChannel CreateExtension(ExtendedActorSystem system) => new(system);
    }

    public Action<ReplicaEnvelope> Received { get; set; } = _ => { };

    public static ReplicaChannel Of(ActorSystem system) => system.WithExtension<ReplicaChannel, Provider>();

    /// <returns>False if the message must go through Akka.Remote.</returns>
    public bool TrySend(Address to, ReplicaEnvelope message) =>
        // Older releases close the connection when they receive such a message.
        _passport.Level >= Level.Named
        && _open.TryGetValue((to.Host, to.Port), out var connection)
        && connection.Write(_wire.ToBinary(message));

    /// <returns>False unless it is an acknowledgement, and the connection of the peer's last entries is open.</returns>
    public bool TryReply(NodeId to, ReplicaEnvelope message) =>
        message.Message is ReplicaMessage.Ack
        && _inbound.TryGetValue(to, out var connection)
        && connection.Write(_wire.ToBinary(message));

    /// <returns>False on a malformed message.</returns>
    public bool TryTake(byte[] message, LoopConnection? from = null)
    {
        try
        {
            // Messages from peers that are not admitted are dropped.
            if (_wire.FromBinary(message, WireSerializer.ReplicaManifest) is ReplicaEnvelope known)
            {
                if (
                    from is not null
                    && known.Message is ReplicaMessage.Replicate
                    && (!_inbound.TryGetValue(known.From, out var last) || last != from)
                )
                    _inbound[known.From] = from;
                Received(known);
            }
            return true;
        }
        catch (SerializationException)
        {
            return false;
        }
    }

    public void Add(Address peer, LoopConnection connection) => _open[(peer.Host, peer.Port)] = connection;

    public void Remove(Address peer, LoopConnection connection) =>
        _open.TryRemove(new((peer.Host, peer.Port), connection));
}
