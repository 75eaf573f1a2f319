using System.Collections.Concurrent;
using Akka.Actor;

namespace Failover.Node.Membership;

/// <summary>The admitted nodes, and how to reach their actors. One actor writes; any thread may read.</summary>
internal sealed class PeerDirectory(ActorSystem system)
{
    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;
    private readonly ReplicaChannel _lines = ReplicaChannel.Of(system);
    private readonly ConcurrentDictionary<string, Address> _addresses = new();
    private volatile ImmutableDictionary<NodeId, NodeInfo> _nodes = ImmutableDictionary<NodeId, NodeInfo>.Empty;
    private volatile Standing _standing = new(false, []);
    private readonly ConcurrentDictionary<(string Address, string Name), IActorRef> _actors = new();

    public ImmutableDictionary<NodeId, NodeInfo> Nodes => _nodes;

    /// <summary>This node's admission status.</summary>
    public Standing Standing
    {
        get => _standing;
        set => _standing = value;
    }

    /// <summary>Set while this node waits to leave a second Akka.NET cluster. See <see cref="ClusterSplit"/>.</summary>
    public string? SplitAlarm
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public NodeInfo? Find(NodeId node) => _nodes.GetValueOrDefault(node);

    /// <summary>The host at which peers reach a node; null until it is admitted.</summary>
    public string? HostOf(NodeId? node) =>
        node is { } known && Find(known) is { } info ? Address.Parse(info.Address).Host : null;

    /// <summary>A node's actor by its name below <c>/user</c>; null until the node is admitted.</summary>
    public IActorRef? Actor(NodeId node, string name)
    {
        if (Find(node) is not { } info)
            return null;
        // A path without an incarnation reaches whichever process answers at the address now.
        return _actors.GetOrAdd(
            (info.Address, name),
            static (key, provider) => provider.ResolveActorRef($"{key.Address}/user/{key.Name}"),
            _provider
        );
    }

    /// <summary>Sends to the same partition's replica on another node. Drops the message if that node is not admitted.</summary>
    public void Send(NodeId to, ReplicaEnvelope message)
    {
        if (AddressOf(to) is { } address && !_lines.TrySend(to, address, message))
            Actor(to, ActorNames.Data(message.Partition))!.Tell(message, ActorRefs.NoSender);
    }

    /// <returns>Null if the node was not known.</returns>
    public NodeInfo? Remove(NodeId node)
    {
        var known = Find(node);
        _nodes = _nodes.Remove(node);
        return known;
    }

    /// <inheritdoc cref="ReplicaChannel.TryAsk"/>
    public bool TryAsk(NodeId to, Request request) =>
        AddressOf(to) is { } address && _lines.TryAsk(to, address, request);

    /// <inheritdoc cref="ReplicaChannel.TryAnswer"/>
    public bool TryAnswer(IActorRef receiver, Response answer) => _lines.TryAnswer(receiver, answer);

    /// <inheritdoc cref="ReplicaChannel.OnPeerExited"/>
    public void OnExited(NodeId node)
    {
        if (AddressOf(node) is { } address)
            _lines.OnPeerExited(address);
    }

    private Address? AddressOf(NodeId node) =>
        Find(node) is { } info ? _addresses.GetOrAdd(info.Address, Address.Parse) : null;

    /// <summary>Records the HTTP address of a process that was admitted without one.</summary>
    /// <returns>Whether anything has changed.</returns>
    public bool AddHttp(NodeInfo node)
    {
        if (
            node.Http.Length == 0
            || Find(node.Node) is not { Http: "" } known
            || (known.Incarnation, known.Address) != (node.Incarnation, node.Address)
        )
            return false;
        _nodes = _nodes.SetItem(node.Node, known with { Http = node.Http });
        return true;
    }

    /// <returns>False if this incarnation or a newer one is already known.</returns>
    public bool Add(NodeInfo node)
    {
        if (Find(node.Node) is { } known && known.Incarnation >= node.Incarnation)
            return false;
        _nodes = _nodes.SetItem(node.Node, node);
        return true;
    }
}

/// <param name="IsAdmitted">False until this node has been admitted.</param>
/// <param name="Refusals">One message for each process that this node rejects, or that rejects it.</param>
internal sealed record Standing(bool IsAdmitted, ImmutableArray<string> Refusals);
