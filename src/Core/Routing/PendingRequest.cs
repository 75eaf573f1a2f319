using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Core.Consensus;

namespace Failover.Core.Routing;

internal enum RequestKind
{
    Read,

    /// <summary>It keeps its session through every attempt, so being sent twice does no harm.</summary>
    Write,

    /// <summary>A whole map, which comes in parts.</summary>
    Map,

    /// <summary>Once only: a primary that hands over already would refuse to be told so again.</summary>
    Switchover,
}

/// <summary>A request that came in on this node, until it is answered. Its <see cref="Router"/> alone uses it.</summary>
internal abstract class PendingRequest(RequestKind kind, PartitionId partition, TimeSpan timeout)
{
    public RequestKind Kind => kind;

    public PartitionId Partition => partition;

    /// <summary>How long it may be held.</summary>
    public TimeSpan Timeout => timeout;

    /// <summary>The one node to ask; null: the primary. Of a switchover: who shall lead; null: anybody else.</summary>
    public NodeId? Node { get; init; }

    /// <summary>Of a write: the client's own session. Without one the router makes it.</summary>
    public SessionStamp? Stamp { get; set; }

    /// <summary>How many bytes it brings along.</summary>
    public int Size { get; init; }

    /// <summary>Answers say it.</summary>
    public long Id { get; internal set; }

    internal Instant Deadline { get; set; }

    /// <summary><see cref="Deadline"/> on the clock of the node that the current attempt goes to.</summary>
    internal RequestDeadline AttemptDeadline { get; set; }

    /// <summary>The number of attempts that have not been answered.</summary>
    internal int Unanswered { get; set; }

    /// <summary>Attempts were in flight together, so a refusal may be older than the execution of another one.</summary>
    internal bool HasOverlappingAttempts { get; set; }

    /// <summary>An attempt was answered with "not primary", which a deposed primary also says of a write that it has logged.</summary>
    internal bool MayBeLogged { get; set; }

    /// <summary>The failure of one attempt while another was unanswered.</summary>
    internal RequestOutcome? Failure { get; set; }

    /// <inheritdoc cref="ReplicaInput.Write.IsAbandoned"/>
    internal bool IsAbandoned { get; set; }

    /// <summary>It has no purpose without its client, like a blocking pop.</summary>
    internal virtual bool NeedsClient => false;

    /// <summary>Asked before each attempt, and several times a second while the request waits.</summary>
    internal virtual bool HasClientLeft() => false;

    /// <summary>It is to be sent as soon as there is somebody to ask.</summary>
    internal bool Waits { get; set; } = true;

    /// <summary>The node that was asked last, when, and in which epoch; null before.</summary>
    internal (NodeId Node, Instant At, Epoch Epoch)? Asked { get; set; }

    /// <summary>The parts of a map that have arrived.</summary>
    internal List<RouterInput.PartReceived> Parts => field ??= [];

    /// <summary>A read of one key has turned out to need parts.</summary>
    internal bool IsLarge { get; set; }

    internal bool MayBeRepeated => Kind != RequestKind.Switchover;

    /// <summary>Whether a switchover is done, although the former primary's answer is still under way or will never come.</summary>
    internal bool IsDoneIn(View view) =>
        Kind == RequestKind.Switchover
        && Asked is { } asked
        && asked.Epoch < view.Epoch
        && view.Primary.Node == (Node ?? view.Primary.Node)
        && view.Primary.Node != asked.Node;
}

/// <summary>How an errand ended.</summary>
internal abstract record RoutingResult
{
    private RoutingResult() { }

    public sealed record Outcome(RequestOutcome Value) : RoutingResult;

    /// <summary>A map as it came. Putting it together takes the longer the larger it is, and is the asker's work.</summary>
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

    /// <summary>The outcome is unknown, usually because no reply arrived in time. A write may have been executed, but will not be if it has not.</summary>
    public sealed record TimedOut(string Why) : RoutingResult;
}
