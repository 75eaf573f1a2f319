using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Failover.Core;
using Failover.Core.Membership;
using Failover.Core.Replication;

namespace Failover.Transport.Peers;

/// <summary>The kind of a message on a <see cref="LoopConnection"/>. The numbers are part of the protocol.</summary>
internal enum FrameKind
{
    Akka = 0,

    /// <summary>Since level 3: the length (1) of the sender's actor path, the path, and a forwarded request.</summary>
    Request = 1,

    /// <summary>Since level 1.</summary>
    Replica = 2,

    /// <summary>Since level 3, on the connection that brought the request.</summary>
    Answer = 3,
}

/// <summary>
/// Sends replication messages, forwarded requests and their answers over Akka.Remote's connections, bypassing its
/// envelopes, acknowledgements and queues, which would dominate the cost of small writes.
/// </summary>
/// <remarks>
/// Each of two nodes dials the other. Since level 3 both send on the connection that the node with the smaller name has
/// dialed, so one turn of the event loop makes one socket write per peer, and TCP's acknowledgements need no packets.
/// Thread-safe. Without a connection, the caller sends through Akka.Remote, which opens one.
/// </remarks>
internal sealed class ReplicaChannel(ExtendedActorSystem system) : IExtension
{
    private const int MaxScratchBytes = 512 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    private readonly ConcurrentDictionary<(string?, int?), LoopConnection> _dialed = new();

    /// <summary>The connection that brought each peer's last replication message.</summary>
    private readonly ConcurrentDictionary<NodeId, LoopConnection> _inbound = new();
    private readonly ConcurrentDictionary<IActorRef, LoopConnection> _replyTargets = new(
        ReferenceEqualityComparer.Instance
    );
    private readonly WireSerializer _wire = new(system);
    private readonly MessageAuthenticator _authenticator = MessageAuthenticator.Of(system);
    private volatile Router? _router;

    private sealed record Router(NodeId Node, byte[] Head);

    private sealed class Provider : ExtensionIdProvider<ReplicaChannel>
    {
        public override ReplicaChannel CreateExtension(ExtendedActorSystem system) => new(system);
    }

    public Action<ReplicaEnvelope> Received { get; set; } = _ => { };

    /// <summary>Receives a forwarded request and its sender.</summary>
    public Action<Request, IActorRef> Asked { get; set; } = (_, _) => { };

    /// <summary>Receives the answer to a forwarded request, on the event loop.</summary>
    public Action<Response> Answered { get; set; } = _ => { };

    /// <inheritdoc cref="MessageAuthenticator.IsIsolated"/>
    public bool IsIsolated => _authenticator.IsIsolated;

    public IAdvancedScheduler Scheduler => system.Scheduler.Advanced;

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Provider))]
    public static ReplicaChannel Of(ActorSystem system) => system.WithExtension<ReplicaChannel, Provider>();

    /// <summary>Compiles the generic code for the tables of connections, which the loss of a peer would otherwise compile on the event loop.</summary>
    public static void WarmUp()
    {
        var dialed = new ConcurrentDictionary<(string?, int?), LoopConnection?> { [("", 1)] = null };
        dialed.TryRemove(new(("", 1), dialed.GetValueOrDefault(("", 1))));
        RemoveAll([], null);
    }

    /// <summary>Names the actor that sends this node's forwarded requests and receives their answers.</summary>
    public void SetRouter(NodeId self, IActorRef router)
    {
        // The path includes the actor's uid, so a late reply through Akka.Remote cannot reach a later process.
        var path = Encoding.UTF8.GetBytes(router.Path.ToSerializationFormatWithAddress(system.Provider.DefaultAddress));
        _router = path.Length <= byte.MaxValue ? new Router(self, [(byte)path.Length, .. path]) : null;
    }

    /// <returns>False if the message must go through Akka.Remote.</returns>
    public bool TrySend(NodeId to, Address address, ReplicaEnvelope message)
    {
        var isAck = message.Message is ReplicaMessage.Ack;
        var connection = Shared(message.From, to, address) ?? (isAck ? Inbound(to) : null);
        return connection?.Write(FrameKind.Replica, Encode(message)) == true;
    }

    /// <summary>Forwards a small request of this node's router.</summary>
    /// <inheritdoc cref="TrySend" path="/returns"/>
    public bool TryAsk(NodeId to, Address address, Request request) =>
        _router is { } router
        && Shared(router.Node, to, address) is { } connection
        && connection.Write(FrameKind.Request, Encode(request, router.Head));

    /// <returns>False unless the receiver's requests come through this channel, and their connection is open.</returns>
    public bool TryAnswer(IActorRef receiver, Response answer) =>
        _replyTargets.TryGetValue(receiver, out var connection) && connection.Write(FrameKind.Answer, Encode(answer));

    /// <summary>Delivers a message, or drops it if its sender is not admitted.</summary>
    /// <returns>False on a malformed message.</returns>
    public bool TryTake(FrameKind kind, ReadOnlySpan<byte> frame, LoopConnection from)
    {
        var (manifest, head) = kind switch
        {
            FrameKind.Request => (WireSerializer.RequestManifest, frame.IsEmpty ? 1 : 1 + frame[0]),
            FrameKind.Answer => (WireSerializer.ResponseManifest, 0),
            _ => (WireSerializer.ReplicaManifest, 0),
        };
        if (head > frame.Length)
            return false;
        object message;
        try
        {
            message = _wire.Read(frame[head..], manifest);
        }
        catch (SerializationException)
        {
            return false;
        }

        switch (message)
        {
            case ReplicaEnvelope envelope:
                if (!_inbound.TryGetValue(envelope.From, out var last) || last != from)
                    _inbound[envelope.From] = from;
                Received(envelope);
                break;
            case Request request:
                Asked(request, ReplyTargetOn(from, frame[1..head]));
                break;
            case Response answer:
                Answered(answer);
                break;
        }
        return true;
    }

    public void Add(Address peer, LoopConnection connection) => _dialed[(peer.Host, peer.Port)] = connection;

    /// <inheritdoc cref="LoopConnection.OnPeerExited"/>
    public void OnPeerExited(Address peer) => Dialed(peer)?.OnPeerExited();

    public void Remove(Address peer, LoopConnection connection)
    {
        _dialed.TryRemove(new((peer.Host, peer.Port), connection));
        RemoveAll(_replyTargets, connection);
    }

    private static void RemoveAll(
        ConcurrentDictionary<IActorRef, LoopConnection> replyTargets,
        LoopConnection? connection
    )
    {
        foreach (var replyTo in replyTargets)
        {
            if (replyTo.Value == connection)
                replyTargets.TryRemove(replyTo);
        }
    }

    /// <returns>Valid until this thread's next call.</returns>
    private ReadOnlySpan<byte> Encode(IWireMessage message, ReadOnlySpan<byte> head = default)
    {
        var buffer = _scratch ?? new();
        buffer.ResetWrittenCount();
        buffer.Write(head);
        _wire.Write(message, buffer);
        _scratch = buffer.Capacity <= MaxScratchBytes ? buffer : null;
        return buffer.WrittenSpan;
    }

    private LoopConnection? Shared(NodeId self, NodeId peer, Address address) =>
        (string.CompareOrdinal(self.Value, peer.Value) > 0 ? Inbound(peer) : null) ?? Dialed(address);

    private LoopConnection? Dialed(Address address) => _dialed.GetValueOrDefault((address.Host, address.Port));

    private LoopConnection? Inbound(NodeId peer) =>
        _inbound.TryGetValue(peer, out var connection) && connection.IsOpen ? connection : null;

    private IActorRef ReplyTargetOn(LoopConnection connection, ReadOnlySpan<byte> path)
    {
        if (connection.ReplyTo is not { } replyTo || !path.SequenceEqual(replyTo.Path))
            connection.ReplyTo = replyTo = (
                path.ToArray(),
                system.Provider.ResolveActorRef(Encoding.UTF8.GetString(path))
            );
        if (_replyTargets.GetValueOrDefault(replyTo.Actor) != connection)
            _replyTargets[replyTo.Actor] = connection;
        return replyTo.Actor;
    }
}
