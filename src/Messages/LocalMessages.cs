using Failover.Core.Consensus;
using Failover.Core.Drivers;
using Failover.Core.Voting;

namespace Failover.Messages;

// Messages between the actors of one node. They never leave the process.

/// <summary>Asks the voter to propose a change. The reply is <see cref="ChangeEnded"/>.</summary>
/// <param name="Timeout">How long to keep trying to reach a majority.</param>
internal sealed record ProposeChange(Change Change, TimeSpan Timeout);

internal sealed record ChangeEnded(Change Change, ProposalOutcome Outcome);

/// <summary>Asks the voter for <see cref="FormationRead"/>, which it sends once it has read the state from a majority.</summary>
internal sealed record ReadFormation
{
    public static readonly ReadFormation Instance = new();
}

/// <summary>The first state that this process read from a majority; null if no formation exists.</summary>
internal sealed record FormationRead(FormationState? State);

/// <summary>A newer state was committed. Published on the node's event stream.</summary>
internal sealed record StateLearned(FormationState State);

/// <summary>A peer was admitted or readmitted. Published on the node's event stream.</summary>
internal sealed record PeerAdmitted(NodeInfo Node);

/// <summary>A removed node's process is gone. Published on the node's event stream.</summary>
internal sealed record PeerRemoved(NodeInfo Node);

/// <summary>Subscribes the sender to every <see cref="VoterEffect.Observed"/>.</summary>
internal sealed record ObserveNodes
{
    public static readonly ObserveNodes Instance = new();
}

/// <summary>Registers the sender's failover policy, to which the voter then sends each <see cref="PolicyInput"/>.</summary>
internal sealed record AddPolicy(PolicyDriver Policy);

/// <summary>An operator forces a failover. The reply is <see cref="FailoverForced"/>.</summary>
internal sealed record ForceFailover(PartitionId Partition, bool AcceptDataLoss)
{
    /// <summary>The operator, for the history.</summary>
    internal string? By { get; init; }
}

/// <summary>An operator forces the bootstrap. The reply is <see cref="FailoverForced"/>.</summary>
internal sealed record ForceBootstrap(string? By);

/// <summary>The outcome of a forced failover or bootstrap.</summary>
internal closed record FailoverForced
{
    public sealed record Done(FormationState? State) : FailoverForced;

    public sealed record Refused(string Reason) : FailoverForced;

    /// <summary>The primary is healthy, so it should perform a switchover instead.</summary>
    public sealed record Healthy(NodeId Primary) : FailoverForced;
}

/// <summary>A notification for operators. Published on the node's event stream.</summary>
/// <param name="Kind"><c>view</c>, <c>membership</c>, <c>decision</c>, <c>heartbeat</c>, <c>report</c>, <c>role</c>, <c>health</c> or <c>application</c>.</param>
internal sealed record OperatorEvent(string Kind, string Message);
