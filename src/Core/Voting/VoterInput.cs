using Failover.Core.Detection;
using Failover.Core.Leases;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Consensus;

namespace Failover.Core.Voting;

/// <summary>A node says that it lives, and claims the leases of what it leads.</summary>
/// <param name="SentAt">On the sender's clock; the answer gives it back unchanged.</param>
internal sealed record Heartbeat(NodeReport Report, Instant SentAt)
{
    /// <summary>Null from a release that states none.</summary>
    internal LeaseTerms? Terms { get; init; }

    /// <summary>Null in most heartbeats, and from a release that sends none.</summary>
    internal LatencyReport? Latency { get; init; }
}

/// <summary>A voter's answer to the claims of a heartbeat.</summary>
/// <param name="SentAt">The heartbeat's instant.</param>
internal sealed record LeaseResponses(NodeId Voter, Instant SentAt, IReadOnlyList<LeaseAnswer> Answers)
{
    /// <summary>The claim's <see cref="LeaseTerms.ValidFor"/>, which the voter will honour; null from a release that ignores terms.</summary>
    internal TimeSpan? ValidFor { get; init; }

    /// <summary>On the voter's clock, to compare clock rates.</summary>
    internal Instant? AnsweredAt { get; init; }

    /// <summary>The voter's wall clock when it replied; null from a release that does not send it.</summary>
    internal WallTime? Wall { get; init; }

    /// <summary>The voter's process: each has its own clock.</summary>
    internal Incarnation Run { get; init; }
}

/// <summary>What happened, as a voter is told.</summary>
internal abstract record VoterInput
{
    private VoterInput() { }

    public sealed record DeadlineReached : VoterInput
    {
        public static readonly DeadlineReached Instance = new();
    }

    /// <summary>Another node's voter says something about the register.</summary>
    public sealed record Received(NodeId From, RegisterMessage Message) : VoterInput;

    /// <param name="Link">The connection it came on: the votes go back there.</param>
    public sealed record HeartbeatReceived(Heartbeat Heartbeat, object Link) : VoterInput;

    public sealed record LeaseResponsesReceived(LeaseResponses Votes) : VoterInput;

    /// <summary>The connection to another node's heartbeat port changed.</summary>
    /// <param name="Incarnation">The process that it led to.</param>
    public sealed record LinkChanged(NodeId Node, Incarnation Incarnation, ProbeState State) : VoterInput;

    /// <summary>The reply to <see cref="VoterEffect.ProbeDataLink"/>.</summary>
    internal sealed record DataLinkReplied(NodeId Node, Instant SentAt) : VoterInput;

    /// <summary>There is such a node, and this process is it: no other is heard under its name.</summary>
    public sealed record PeerAdmitted(NodeId Node, Incarnation Incarnation) : VoterInput;

    /// <summary>A replica of this node has started, and waits to hear of the formation.</summary>
    public sealed record ReplicaStarted(PartitionId Partition) : VoterInput;

    internal sealed record ReplicaDeleted(PartitionId Partition) : VoterInput;

    /// <summary>The node was removed from the formation, and its process is gone.</summary>
    internal sealed record PeerRemoved(NodeId Node) : VoterInput;

    /// <summary>A replica of this node plays another role, or gave its lease back: the others hear of it at once.</summary>
    public sealed record ReplicaChanged : VoterInput
    {
        public static readonly ReplicaChanged Instance = new();
    }

    /// <summary>The Monitor runs on this node, or runs no more.</summary>
    public sealed record MonitorRuns(bool Running) : VoterInput;

    /// <summary>The cluster's own failure detector changed its mind about a node.</summary>
    public sealed record ClusterReachability(NodeId Node, bool Reachable) : VoterInput;

    /// <summary>A watched actor of another node ended.</summary>
    public sealed record ActorEnded(NodeId Node) : VoterInput;

    /// <summary>Somebody on this node wants the formation's state changed.</summary>
    /// <param name="ReplyTo">The end comes back with it: a partition for its replica, or whatever tells the host who wants to know.</param>
    /// <param name="At">The wall clock, for the history.</param>
    /// <param name="Timeout">After how long to give up without a majority.</param>
    public sealed record Propose(object ReplyTo, Change Change, WallTime At, TimeSpan Timeout) : VoterInput;

    /// <summary>The asker's reason for this proposal is gone.</summary>
    public sealed record Withdraw(object ReplyTo, Change Change) : VoterInput;

    /// <summary>What <see cref="VoterEffect.SaveVotes"/> asked for is on disk.</summary>
    public sealed record VotesSaved : VoterInput
    {
        public static readonly VotesSaved Instance = new();
    }

    /// <summary>It is not, and never will be: this node votes no more.</summary>
    public sealed record VotesLost(string Reason) : VoterInput;
}

/// <summary>A task that a voter gives its host. The host does them in order.</summary>
internal abstract record VoterEffect
{
    private VoterEffect() { }

    /// <summary>Write down which formation this node belongs to, before any later effect other than a heartbeat or its reply.</summary>
    public sealed record SaveFormation(FormationId Formation) : VoterEffect;

    /// <summary>Write the votes down; answer with <see cref="VoterInput.VotesSaved"/>. What depends on it waits in the voter.</summary>
    public sealed record SaveVotes(AcceptorState State) : VoterEffect;

    public sealed record Send(NodeId To, RegisterMessage Message) : VoterEffect;

    /// <summary>Send it to every other node.</summary>
    public sealed record Beat(Heartbeat Heartbeat) : VoterEffect;

    /// <summary>Answer a heartbeat on the connection that it came on.</summary>
    /// <param name="To">The process that asked.</param>
    public sealed record Vote(object Link, ProcessId To, LeaseResponses Votes) : VoterEffect;

    /// <summary>Send a ping on the data connection; report its reply with <see cref="VoterInput.DataLinkReplied"/>.</summary>
    internal sealed record ProbeDataLink(NodeId To, Instant SentAt) : VoterEffect;

    /// <summary>Create a replica; answer with <see cref="VoterInput.ReplicaStarted"/>.</summary>
    internal sealed record StartReplica(PartitionId Partition, int Partitions) : VoterEffect;

    /// <summary>One of this node's replicas must know something.</summary>
    public sealed record TellReplica(PartitionId Partition, ReplicaInput Input) : VoterEffect;

    /// <summary>A majority has told the formation's state for the first time since this process started.</summary>
    /// <param name="State">Null: there is no formation yet.</param>
    public sealed record FormationRead(FormationState? State) : VoterEffect;

    /// <summary>A state newer than all before is committed.</summary>
    public sealed record StateLearned(FormationState State) : VoterEffect;

    /// <param name="Took">Since it was asked for.</param>
    public sealed record ProposalEnded(object ReplyTo, Change Change, ProposalOutcome Outcome, TimeSpan Took)
        : VoterEffect;

    /// <summary>Tell everybody who watches the nodes.</summary>
    public sealed record Observed(NodeId Node, NodeReport? Report, Assessment Assessment) : VoterEffect
    {
        /// <summary>Null unless the node is slow.</summary>
        internal Slowness? Slowness { get; init; }
    }

    /// <summary>Something for an operator to read.</summary>
    /// <param name="Kind">Which events it belongs to.</param>
    public sealed record LogMessage(string Kind, string Message) : VoterEffect;
}
