using Failover.Core.Store;
using Failover.Node.Feed;

namespace Failover.Node.Routing;

/// <summary>The node, as the HTTP front in it uses it. Any method may be called from any thread.</summary>
internal interface INodeService
{
    NodeId Self { get; }

    /// <summary>This node's newest picture of the formation; replaced as a whole, never changed in place.</summary>
    NodeSnapshot Current { get; }

    /// <summary>How far each partition's log is known to have come, spelled for <c>Failover-Position</c>.</summary>
    string Reached { get; }

    /// <summary>
    /// Carries out a write on the primary, wherever it is. During a failover the request is held and sent again
    /// under the same session until <paramref name="timeout"/> runs out.
    /// </summary>
    /// <param name="command">What to do.</param>
    /// <param name="session">The client's own mark; null lets the node make one.</param>
    Task<ServiceAnswer<WriteDone>> Write(
        Command command,
        ClientStamp? session,
        TimeSpan timeout,
        CancellationToken cancellation
    );

    /// <summary>The formation's partition count. A node that has never joined waits until it learns it.</summary>
    Task<ServiceAnswer<int>> CountPartitions(TimeSpan timeout, CancellationToken cancellation);

    /// <summary>0 until the node has joined.</summary>
int KnownPartitions { get; }

/// <inheritdoc cref="Core.Views.FormationState.Executes"/>
bool Executes { get; }

/// <summary>On the event loop only. Null unless this node is the primary and can reply at once.</summary>
Bytes? TryRead(PartitionId partition, Command.Execute read);

/// <summary>Like <see cref="Write"/>, for a command with an encoded reply. The callback runs on the event loop.</summary>
void Execute(PartitionId partition, Command command, TimeSpan timeout, Action<ServiceAnswer<Bytes>> done);

Task<ServiceAnswer<KeyPage>> ListKeys(PartitionId partition, Command.ListKeys request, bool stale, TimeSpan timeout);

/// <summary>Reads one key: at the primary, or with <paramref name="stale"/> from this node's own replica.</summary>
    Task<ServiceAnswer<StoredValue?>> Read(Bytes key, bool stale, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>The whole map as one replica holds it.</summary>
    /// <param name="replica"><c>primary</c>, <c>standby</c> or a node's name.</param>
    Task<ServiceAnswer<StoredMap>> ReadAll(string replica, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Like <see cref="ReadAll"/>, but unmerged, so that each map keeps its types and its clock.</summary>
    Task<ServiceAnswer<StoredMap[]>> ReadPartitions(string replica, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>An operator's command; the answer is the state it led to, or why it was refused.</summary>
    Task<ServiceAnswer<OperationDone>> Operate(Operation operation, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Prepares a watch of the local replicas. A node without data refuses with <see cref="RefusalReason.Unreachable"/>.</summary>
    Task<ServiceAnswer<Watcher>> Watch(KeyFilter filter, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Null if there is no second site.</summary>
    Sites.SiteService? Sites => null;

    /// <summary>The other nodes hear of these figures with the next heartbeat.</summary>
    void Tell(Core.Voting.NodeFigures figures);

    /// <summary>Calls <paramref name="observer"/> with every event from now on, until the result is disposed.</summary>
    IDisposable Observe(Action<NodeEvent> observer);
}

/// <summary>A client's own session mark, from the <c>Failover-Client</c> and <c>Failover-Request</c> headers.</summary>
/// <param name="Since">
/// <c>Failover-Since</c>: how far each partition's log had come, for all the client knew, before it sent the request for
/// the first time; null when it does not say so, and this is the first time.
/// </param>
internal sealed record ClientStamp(string Client, long Request, IReadOnlyList<Position>? Since = null)
{
    /// <summary>A partition that the client has heard nothing of may hold the request at any place.</summary>
    public Position? SinceIn(PartitionId partition) =>
        Since is null ? null
        : partition.Value < Since.Count ? Since[partition.Value]
        : Position.Zero;
}

/// <summary>Either a value or the reason why there is none.</summary>
internal readonly record struct ServiceAnswer<T>(T? Value, Refusal? Refusal)
{
    public static implicit operator ServiceAnswer<T>(T value) => new(value, null);

    public static implicit operator ServiceAnswer<T>(Refusal refusal) => new(default, refusal);
}

/// <summary>Why a request was not carried out.</summary>
/// <param name="Reason">A stable word for programs.</param>
/// <param name="Detail">One sentence for people.</param>
internal sealed record Refusal(RefusalReason Reason, string Detail)
{
    /// <summary>The active site, for a request that only that one answers.</summary>
    public string? Site { get; init; }
}

internal enum RefusalReason
{
    /// <summary>No primary could answer within the time given: 503.</summary>
    NoPrimary,

    /// <summary>Fewer in-sync replicas than <c>min-in-sync</c>: 503.</summary>
    NotEnoughReplicas,

    /// <summary>Too many requests wait already: 503.</summary>
    Overloaded,

    /// <summary>Of two sites, the other one is active: 503.</summary>
    StandbySite,

    /// <summary>The data takes all the memory that it may take: 507. What deletes is carried out.</summary>
    Full,

    /// <summary>The named node is not part of the formation: 404.</summary>
    UnknownNode,

    /// <summary>The named node or replica does not answer: 503.</summary>
    Unreachable,

    /// <summary>The session's answer is no longer kept: 409.</summary>
    SessionExpired,

    /// <summary>The client has used the request's number for another write: 409.</summary>
    RequestReused,

    /// <summary>The operation does not fit the formation's state: 409.</summary>
    Conflict,
}

internal sealed record WriteDone(CommandResult Result, Epoch Epoch);

internal sealed record OperationDone(long Version, Epoch Epoch, NodeId? Primary, string Message);

/// <summary>The operations that an operator may ask for.</summary>
internal abstract record Operation
{
    private Operation() { }

    public sealed record Switchover(PartitionId? Partition, NodeId? To) : Operation;

    public sealed record ForceFailover(PartitionId? Partition, bool AcceptDataLoss) : Operation;

    public sealed record SetMaintenance(NodeId Node, bool Enabled) : Operation;

    public sealed record SetPaused(bool Paused) : Operation;

    /// <summary>Spreads the partitions' primaries evenly, by as few switchovers as that takes.</summary>
    public sealed record Rebalance : Operation;

    /// <summary>Uses what the newer release adds, which an older one cannot read.</summary>
    public sealed record Upgrade : Operation;

    /// <summary>Raises epochs and versions above those of every earlier formation.</summary>
    /// <param name="HighestVersion">In the backup. It exposes a clock that is behind.</param>
    public sealed record Restore(long HighestVersion) : Operation;

    /// <summary>Gives a node a vote, or takes it away.</summary>
    public sealed record SetVoter(NodeId Node, bool Votes) : Operation;
}
