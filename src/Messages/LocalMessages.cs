using Failover.Core.Drivers;
using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Messages;

// What the actors of one node say to each other. These never leave the process.

/// <summary>Asks the voter for a change. Its end comes back as <see cref="ChangeEnded"/>.</summary>
/// <param name="Timeout">How long to try for a majority.</param>
internal sealed record ProposeChange(Change Change, TimeSpan Timeout);

internal sealed record ChangeEnded(Change Change, ProposalOutcome Outcome);

/// <summary>Asks the voter for <see cref="FormationRead"/>, as soon as a majority has told it.</summary>
internal sealed record ReadFormation
{
    public static readonly ReadFormation Instance = new();
}

/// <summary>A majority told the state for the first time since this process started; null: no formation exists.</summary>
internal sealed record FormationRead(FormationState? State);

/// <summary>A state newer than all before is committed. Published on the node's event stream.</summary>
internal sealed record StateLearned(FormationState State);

/// <summary>A node was met, or met anew. Published on the node's event stream.</summary>
internal sealed record PeerAdmitted(NodeInfo Node);

/// <summary>A removed node's process is gone. Published on the node's event stream.</summary>
internal sealed record PeerRemoved(NodeInfo Node);

/// <summary>The receiver tells the sender every <see cref="VoterEffect.Observed"/> from now on.</summary>
internal sealed record ObserveNodes
{
    public static readonly ObserveNodes Instance = new();
}

/// <summary>The sender runs a decider: from now on the voter tells it each <see cref="PolicyInput"/>.</summary>
internal sealed record AddPolicy(PolicyDriver Policy);

/// <summary>An operator forces a failover; answered with <see cref="FailoverForced"/>.</summary>
internal sealed record ForceFailover(PartitionId Partition, bool AcceptDataLoss)
{
    /// <summary>The operator, for the history.</summary>
    internal string? By { get; init; }
}

/// <summary>An operator forces the bootstrap; answered with <see cref="FailoverForced"/>.</summary>
internal sealed record ForceBootstrap(string? By);

/// <summary>How a forced failover or bootstrap ended.</summary>
internal abstract record FailoverForced
{
    private FailoverForced() { }

    public sealed record Done(FormationState? State) : FailoverForced;

    public sealed record Refused(string Reason) : FailoverForced;

    /// <summary>The primary is well: it should hand over itself.</summary>
    public sealed record Healthy(NodeId Primary) : FailoverForced;
}

/// <summary>Something for an operator to read. Published on the node's event stream.</summary>
/// <param name="Kind"><c>view</c>, <c>membership</c>, <c>decision</c>, <c>heartbeat</c>, <c>report</c>, <c>role</c>, <c>health</c> or <c>application</c>.</param>
internal sealed record OperatorEvent(string Kind, string Message);
