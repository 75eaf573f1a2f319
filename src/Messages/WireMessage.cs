using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Voting;
using Google.Protobuf;

namespace Failover.Messages;

/// <summary>A message that may leave the process: bound to <see cref="WireSerializer"/> in the configuration.</summary>
internal interface IWireMessage;

/// <summary>A message between two replicas of <paramref name="Partition"/>.</summary>
internal sealed record ReplicaEnvelope(PartitionId Partition, NodeId From, ReplicaMessage Message) : IWireMessage;

/// <summary>A message between two voters.</summary>
internal sealed record RegisterEnvelope(NodeId From, RegisterMessage Message) : IWireMessage
{
    /// <inheritdoc cref="Request.Token"/>
    internal string Token { get; init; } = "";
}

/// <summary>Announces a node's identity and addresses.</summary>
/// <param name="Handshake">The input to peer admission. Its name, incarnation and address are those of <paramref name="Node"/>.</param>
internal sealed record HandshakeMessage(NodeInfo Node, Handshake Handshake) : IWireMessage;

/// <summary>A message whose sender is not admitted, or that lacks a valid signature. Only the client gateway accepts it.</summary>
internal sealed record UnauthenticatedMessage(IWireMessage Message);

/// <summary>The identity of a process, and its addresses.</summary>
/// <param name="Address">Its actor system's address.</param>
/// <param name="Http">Its HTTP base address; empty if it serves none.</param>
internal sealed record NodeInfo(
    NodeId Node,
    Incarnation Incarnation,
    ImmutableArray<string> Roles,
    string Address,
    string Http,
    string ProbeHost,
    int ProbePort,
    string Version
)
{
    /// <summary>The Akka.Cluster UID, which distinguishes processes at the same address.</summary>
    public int Uid { get; init; }

    /// <summary>The URL for Redis clients; empty if there is none.</summary>
    public string Redis { get; init; } = "";

    /// <summary>It is configured as part of one of two sites.</summary>
    internal bool HasSite { get; init; }

    /// <summary>The newest protocol level that it supports. It is not serialized: admission takes it from the handshake.</summary>
    internal ProtocolLevel NewestLevel { get; init; } = ProtocolLevel.Newest;

    public const string DataRole = "data";

    public const string MonitorRole = "monitor";

    public bool HasData => Roles.Contains(DataRole);
}

/// <summary>A client request for the primary. The response goes to the sender, with the same id.</summary>
internal abstract record Request(long Id, PartitionId Partition) : IWireMessage
{
    /// <summary>A gateway client's access token. Nodes send none.</summary>
    internal string Token { get; init; } = "";

    /// <summary>The term of the service that reads or writes; null if the request is not fenced.</summary>
    internal ServiceTerm? Term { get; init; }

    public sealed record Write(long Id, PartitionId Partition, Command Command, SessionStamp? Session)
        : Request(Id, Partition)
    {
        /// <inheritdoc cref="ReplicaInput.Write.Deadline"/>
        internal RequestDeadline? Deadline { get; init; }

        /// <inheritdoc cref="ReplicaInput.Write.IsAbandoned"/>
        internal bool IsAbandoned { get; init; }
    }

    public sealed record Read(long Id, PartitionId Partition, Bytes Key) : Request(Id, Partition)
    {
        /// <summary>A node's own health check, which request metrics leave out.</summary>
        /// <remarks>
        /// It and its response go through Akka.Remote, so that they cross both connections between two nodes. Small requests and their
        /// responses share one connection, but large values and watches need the other one too.
        /// </remarks>
        public bool IsProbe { get; init; }
    }

    /// <summary>Reads one key from the receiving replica, which may be stale.</summary>
    public sealed record Peek(long Id, PartitionId Partition, Bytes Key) : Request(Id, Partition);

    /// <summary>Reads the whole map linearizably. The response is a series of <see cref="MapPart"/>s.</summary>
    public sealed record ReadMap(long Id, PartitionId Partition) : Request(Id, Partition);

    /// <summary>Reads the receiving replica's copy of the map. The response is a series of <see cref="MapPart"/>s.</summary>
    public sealed record CopyMap(long Id, PartitionId Partition) : Request(Id, Partition)
    {
        /// <summary>From a client: <c>standby</c>, or the node whose copy it wants.</summary>
        public string? Replica { get; init; }
    }

    public sealed record Switchover(long Id, PartitionId Partition, NodeId? To, string Reason) : Request(Id, Partition)
    {
        public ImmutableArray<string> Evidence { get; init; } = [];

        /// <summary>The Monitor decided it, not an operator.</summary>
        public bool IsAutomatic { get; init; }
    }
}

internal sealed record Response(long Id, RequestOutcome Outcome) : IWireMessage;

/// <summary>Part of a map; the next one is sent when <see cref="NextPart"/> asks for it.</summary>
internal sealed record MapPart(long Id, ImmutableArray<KeyValuePair<Bytes, StoredValue>> Entries, bool Final)
    : IWireMessage
{
    /// <summary>Between nodes, replaces the entries once the replicated clock has started.</summary>
    internal Bytes Chunk { get; init; }
}

/// <summary>Part of a large request; the next one is sent when <see cref="NextPart"/> asks for it.</summary>
/// <param name="Length">The length of the whole request.</param>
internal sealed record RequestPart(long Id, int Length, ReadOnlyMemory<byte> Content) : IWireMessage
{
    /// <summary>The serialized request, to be split into parts.</summary>
    public static byte[] Whole(Request request) => RequestCodec.ToWire(request).ToByteArray();

    /// <exception cref="InvalidProtocolBufferException">The bytes are not a valid request.</exception>
    public static Request Joined(byte[] whole) => RequestCodec.FromWire(Wire.RequestPb.Parser.ParseFrom(whole));

    public bool Equals(RequestPart? other) =>
        other is not null && (Id, Length) == (other.Id, other.Length) && Content.Span.SequenceEqual(other.Content.Span);

    public override int GetHashCode() => HashCode.Combine(Id, Length, Content.Length);
}

internal sealed record NextPart(long Id) : IWireMessage;

/// <summary>A step of a watch that one node reads from another node's replicas.</summary>
internal sealed record WatchMessage(long Session, WatchStep Step, Bytes Payload = default) : IWireMessage;

internal enum WatchStep
{
    /// <summary>Carries the request, and asks for the first events.</summary>
    Open,
    Next,

    /// <summary>A reply with a batch of events, or the rest of one.</summary>
    Events,

    /// <summary>A reply with a slice of a large batch.</summary>
    Part,

    /// <summary>Closes a session. As a reply, reports that it is closed.</summary>
    Close,
}

/// <summary>Asks the receiver to demote its application, so that the sender can promote its own in this epoch.</summary>
internal sealed record Demote(NodeId From, Epoch Epoch) : IWireMessage;

/// <summary>The sender's application is not primary, and will not be promoted in this epoch or an older one.</summary>
internal sealed record Demoted(NodeId From, Epoch Epoch) : IWireMessage;

/// <summary>Asks the receiver to replace its application's data with a copy from this primary. It confirms with the same message.</summary>
internal sealed record Reinit(NodeId Primary) : IWireMessage;

/// <summary>An application message for an actor that runs on the primary.</summary>
/// <param name="Epoch">The newest epoch that the sender knows. The actor runs on the primary of this epoch or a later one.</param>
/// <param name="Serializer">The Akka.NET serializer's identifier.</param>
/// <param name="Manifest">That serializer's name for the type.</param>
/// <param name="Content">Deserialized only after the trailer has authenticated the sender as a member of the formation.</param>
internal sealed record ActorMessage(Epoch Epoch, int Serializer, string Manifest, Bytes Content) : IWireMessage
{
    /// <summary>The node that will ask for it after a move; null if the formation's protocol level has no <see cref="ActorFlush"/>.</summary>
    public NodeId? Origin { get; init; }

    /// <summary>It is on its way back, in reply to the flush with the same epoch.</summary>
    public bool IsReturned { get; init; }
}

/// <summary>Asks an actor's former primary to return the origin's unprocessed messages. The reply follows the last of them.</summary>
/// <param name="Epoch">An epoch that has another primary.</param>
internal sealed record ActorFlush(PartitionId Partition, Epoch Epoch, NodeId Origin, FlushResult Result = default)
    : IWireMessage;

internal enum FlushResult
{
    /// <summary>This is the request.</summary>
    Pending,

    /// <summary>The actor has finished every message that was not returned.</summary>
    Returned,

    /// <summary>The actor lost its term, and may not have finished the messages that were not returned.</summary>
    Interrupted,

    /// <summary>The node is primary again, so it returns nothing.</summary>
    Kept,

    /// <summary>Not a reply: the origin's actor lost its term, and may not have finished its messages. It stays on that node.</summary>
    Restarted,
}
