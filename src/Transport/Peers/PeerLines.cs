using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Failover.Core.Membership;

namespace Failover.Transport.Peers;

/// <summary>
/// The short way between the replicas of two nodes: on the engine's connections, past its envelopes, acknowledgements and queues.
/// For a batch of small writes these take longer than all else.
/// </summary>
/// <remarks>Any thread may use it. A message that finds no connection goes the engine's way, which makes one.</remarks>
internal sealed class PeerLines(ExtendedActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<(string?, int?), LoopConnection> _open = new();
    private readonly WireSerializer _wire = new(system);
    private readonly Passport _passport = Passport.Of(system);

    private sealed class Provider : ExtensionIdProvider<PeerLines>
    {
        public override PeerLines CreateExtension(ExtendedActorSystem system) => new(system);
    }

    /// <summary>Takes what comes in.</summary>
    public Action<ReplicaEnvelope> Received { get; set; } = _ => { };

    public static PeerLines Of(ActorSystem system) => system.WithExtension<PeerLines, Provider>();

    /// <returns>False if it must go the engine's way.</returns>
    public bool TrySend(Address to, ReplicaEnvelope message) =>
        // Former releases close a connection that brings something else than the engine's messages.
        _passport.Level >= Level.Named
        && _open.TryGetValue((to.Host, to.Port), out var connection)
        && connection.Write(_wire.ToBinary(message));

    /// <returns>False if it is no message: a node does not send such things.</returns>
    public bool TryTake(byte[] message)
    {
        try
        {
            // A message from a process that this node does not listen to is dropped.
            if (_wire.FromBinary(message, WireSerializer.ReplicaManifest) is ReplicaEnvelope known)
                Received(known);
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
