using Failover.Core.Detection;
using Failover.Core.Replication;
using Failover.Core.Consensus;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>An event, as a decider is told of it.</summary>
internal abstract record PolicyInput
{
    private PolicyInput() { }

    /// <summary>A committed state was heard of; null: a majority says that no formation exists.</summary>
    /// <param name="WallNow">Tells roughly how old the decisions are that a new watch finds in the history; null: nobody knows.</param>
    public sealed record StateLearned(FormationState? State, WallTime? WallNow = null) : PolicyInput;

    /// <summary>A node, this one or another, was heard of or judged anew.</summary>
    public sealed record NodeObserved(NodeId Node, NodeReport? Report, Assessment Assessment) : PolicyInput
    {
        /// <inheritdoc cref="VoterEffect.Observed.Slowness"/>
        internal Slowness? Slowness { get; init; }

        internal static NodeObserved From(VoterEffect.Observed seen) =>
            new(seen.Node, seen.Report, seen.Assessment) { Slowness = seen.Slowness };
    }

    public sealed record ProposalEnded(Change Change, ProposalOutcome Outcome) : PolicyInput;

    /// <summary>An operator forces a failover.</summary>
    public sealed record FailoverForced(OperatorToken Token, PartitionId Partition, bool AcceptDataLoss) : PolicyInput
    {
        /// <inheritdoc cref="Change.By"/>
        internal string? By { get; init; }
    }

    /// <summary>An operator bootstraps a formation without the voters that are missing.</summary>
    internal sealed record BootstrapForced(OperatorToken Token, string? By) : PolicyInput;

    /// <summary>The switchover that <see cref="PolicyEffect.MoveAway"/> asked for has ended.</summary>
    /// <param name="Refusal">Why the primary did not hand over; null if it did.</param>
    public sealed record MoveEnded(PartitionId Partition, Epoch Epoch, string? Refusal) : PolicyInput
    {
        public static MoveEnded With(PolicyEffect.MoveAway move, RequestOutcome outcome) =>
            new(
                move.Partition,
                move.Epoch,
                outcome switch
                {
                    RequestOutcome.SwitchedOver => null,
                    RequestOutcome.Refused refused => refused.Reason,
                    _ => $"{move.Primary} is not serving",
                }
            );
    }

    public sealed record DeadlineReached : PolicyInput
    {
        public static readonly DeadlineReached Instance = new();
    }
}

/// <summary>Names an operator's request.</summary>
internal readonly record struct OperatorToken(object ReplyTo);

/// <summary>A task that a decider gives its host. The host does them in order.</summary>
internal abstract record PolicyEffect
{
    private PolicyEffect() { }

    /// <summary>Propose the change; answer with <see cref="PolicyInput.ProposalEnded"/>.</summary>
    public sealed record Propose(Change Change) : PolicyEffect;

    /// <summary>The reason for a proposal is gone: drop it if it has not happened yet.</summary>
    public sealed record Withdraw(Change Change) : PolicyEffect;

    /// <summary>Something stands in the way that only a person can remove.</summary>
    public sealed record Alarm(string Message) : PolicyEffect;

    public sealed record Refuse(OperatorToken Token, string Reason) : PolicyEffect;

    /// <summary>The operator's wish is done or refused by this proposal's end.</summary>
    public sealed record AnswerWith(OperatorToken Token, Change Change) : PolicyEffect;

    /// <summary>
    /// Ask the primary to hand over to <paramref name="Target"/>, as for a switchover, with the kind of a failover; answer with
    /// <see cref="PolicyInput.MoveEnded"/>. No answer is an answer: the policy asks again.
    /// </summary>
    public sealed record MoveAway(
        PartitionId Partition,
        Epoch Epoch,
        NodeId Primary,
        NodeId Target,
        string Reason,
        ImmutableArray<string> Evidence
    ) : PolicyEffect
    {
        /// <summary>The primary is healthy, so the move counts as a switchover.</summary>
        internal bool IsPlanned { get; init; }

        /// <summary>The request to the primary.</summary>
        public ReplicaInput.Switchover Request(RequestToken token) =>
            new(token, Target, Reason) { Evidence = Evidence, IsAutomatic = !IsPlanned };
    }

    /// <summary>The primary is healthy: a planned switchover serves the operator better than force.</summary>
    public sealed record SwitchOver(OperatorToken Token, PartitionId Partition, NodeId Primary) : PolicyEffect;
}
