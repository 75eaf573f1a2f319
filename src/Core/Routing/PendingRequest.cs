using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Core.Routing;

internal enum RequestKind
{
    Read,

    /// <summary>Keeps its session across attempts, so retries are idempotent.</summary>
    Write,

    /// <summary>A whole map, transferred in parts.</summary>
    Map,

    /// <summary>Not retried on a timeout: a primary would refuse a second request during the switchover.</summary>
    Switchover,
}

/// <summary>A request that this node has received and not yet answered. Only its <see cref="Router"/> accesses it.</summary>
internal abstract class PendingRequest(RequestKind kind, PartitionId partition, TimeSpan timeout)
{
    public RequestKind Kind => kind;

    public PartitionId Partition => partition;

    public TimeSpan Timeout => timeout;

    /// <summary>The node to ask; null for the primary. For a switchover, the target; null for any other node.</summary>
    public NodeId? Node { get; init; }

    /// <summary>For a write, the client's session. The router assigns one if it is null.</summary>
    public SessionStamp? Stamp { get; set; }

    /// <summary>The payload size in bytes.</summary>
    public int Size { get; init; }

    /// <summary>Correlates replies with the request.</summary>
    public long Id { get; internal set; }

    internal Instant Deadline { get; set; }

    /// <summary><see cref="Deadline"/> on the clock of the node that the current attempt goes to.</summary>
    internal RequestDeadline AttemptDeadline { get; set; }

    /// <summary>The number of attempts that have not been answered.</summary>
    internal int Unanswered { get; set; }

    /// <summary>Attempts were in flight together, so a refusal may be older than the execution of another one.</summary>
    internal bool HasOverlappingAttempts { get; set; }

    /// <summary>An attempt got "not primary", which a deposed primary also returns for a write that it has logged.</summary>
    internal bool MayBeLogged { get; set; }

    /// <summary>The failure of one attempt while another was unanswered.</summary>
    internal RequestOutcome? Failure { get; set; }

    /// <inheritdoc cref="ReplicaInput.Write.IsAbandoned"/>
    internal bool IsAbandoned { get; set; }

    /// <summary>The request is pointless once its client has disconnected, like a blocking pop.</summary>
    internal virtual bool NeedsClient => false;

    /// <summary>Polled before each attempt, and several times a second while the request waits.</summary>
    internal virtual bool HasClientLeft() => false;

    /// <summary>The request must be sent as soon as there is a node to send it to.</summary>
    internal bool Waits { get; set; } = true;

    /// <summary>The target, time and epoch of the last attempt; null before the first.</summary>
    internal (NodeId Node, Instant At, Epoch Epoch)? Asked { get; set; }

    /// <summary>The parts of a map that have arrived.</summary>
    internal List<RouterInput.PartReceived> Parts => field ??= [];

    /// <summary>A single-key read whose reply turned out to need several parts.</summary>
    internal bool IsLarge { get; set; }

    internal bool MayBeRepeated => Kind != RequestKind.Switchover;

    /// <summary>Whether the view shows the switchover as complete. The former primary's reply may be in flight or lost.</summary>
    internal bool IsDoneIn(View view) =>
        Kind == RequestKind.Switchover
        && Asked is { } asked
        && asked.Epoch < view.Epoch
        && view.Primary.Node == (Node ?? view.Primary.Node)
        && view.Primary.Node != asked.Node;
}

internal closed record RoutingResult
{
    public sealed record Outcome(RequestOutcome Value) : RoutingResult;

    /// <summary>A map's parts as received. The caller joins them, because that takes time proportional to the size.</summary>
    public sealed record Map(IReadOnlyList<ImmutableArray<KeyValuePair<Bytes, StoredValue>>> Parts) : RoutingResult
    {
        internal Bytes[] Chunks { get; init; } = [];

        /// <summary>Call it once: it releases each chunk, so that the map is not held twice.</summary>
        internal StoredMap Join()
        {
            var map = StoredMap.Empty.With(Parts.SelectMany(part => part));
            foreach (ref var chunk in Chunks.AsSpan())
            {
                MapCodec.Load(map, chunk.Memory);
                chunk = default;
            }

            return map;
        }
    }

    /// <summary>
    /// The outcome is unknown, usually because no reply arrived in time. A write may have been executed, but cannot be executed later.
    /// </summary>
    public sealed record TimedOut(string Why) : RoutingResult;
}
