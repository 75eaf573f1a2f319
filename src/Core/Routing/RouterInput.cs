using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;

namespace Failover.Core.Routing;

internal closed record RouterInput
{
    public sealed record Submitted(PendingRequest Request) : RouterInput;

    public sealed record Answered(long Id, RequestOutcome Outcome) : RouterInput;

    public sealed record PartReceived(long Id, ImmutableArray<KeyValuePair<Bytes, StoredValue>> Entries, bool IsLast)
        : RouterInput
    {
        /// <summary>Replaces the entries: see <see cref="MapCodec"/>.</summary>
        internal Bytes Chunk { get; init; }
    }

    /// <summary>Makes the router ask <see cref="PendingRequest.HasClientLeft"/> at once.</summary>
    internal sealed record ClientDisconnected(PendingRequest Request) : RouterInput;

    public sealed record Learned(FormationState State) : RouterInput;

    public sealed record DeadlineReached : RouterInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <summary>An action that the router's host must execute, in order.</summary>
internal closed record RouterEffect
{
    /// <summary>Send the request to its partition's replica on that node; reply with <see cref="RouterInput.Answered"/>.</summary>
    public sealed record Ask(NodeId Node, PendingRequest Request) : RouterEffect;

    /// <summary>The request is complete. Emitted exactly once per request.</summary>
    public sealed record End(PendingRequest Request, RoutingResult Answer) : RouterEffect;
}
