namespace Failover.Core.Consensus;

/// <summary>Unique within one proposer.</summary>
internal readonly record struct ProposalId(long Value);

internal closed record ProposerInput
{
    /// <summary>A local request to change or read the formation state.</summary>
    /// <param name="Author">The deciding node and the time.</param>
    /// <param name="Timeout">How long to wait for a majority.</param>
    public sealed record Propose(ProposalId Id, Change Change, ChangeAuthor Author, TimeSpan Timeout) : ProposerInput;

    /// <summary>The proposal is no longer needed.</summary>
    public sealed record Withdraw(ProposalId Id) : ProposerInput;

    public sealed record Answered(NodeId From, RegisterMessage Message) : ProposerInput;

    /// <summary>The node learned of a committed state, whose voters are asked from now on.</summary>
    public sealed record Learned(FormationState State) : ProposerInput;

    public sealed record DeadlineReached : ProposerInput;
}

internal closed record ProposerEffect
{
    public sealed record Ask(NodeId Voter, RegisterMessage Message) : ProposerEffect;

    /// <summary>The state is committed and may be published. Null: a majority confirmed that no formation exists.</summary>
    public sealed record Committed(FormationState? State) : ProposerEffect;

    public sealed record Finished(ProposalId Id, ProposalOutcome Outcome) : ProposerEffect;
}

internal closed record ProposalOutcome
{
    /// <summary>The change is committed in this state.</summary>
    public sealed record Done(FormationState? State) : ProposalOutcome;

    /// <summary>The change was rejected and has no effect.</summary>
    public sealed record Refused(string Reason) : ProposalOutcome;

    /// <summary>The proposal timed out or was withdrawn. The change may still commit.</summary>
    public sealed record Unknown(string Reason) : ProposalOutcome;
}
