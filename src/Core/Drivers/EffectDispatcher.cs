using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Routing;
using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>Routes each effect of a node's state machines to the host, to another machine's inbox, or to both.</summary>
/// <remarks>The host goes first, so a machine or operator that is notified of a change already finds it on the node.</remarks>
internal static class EffectDispatcher
{
    public static void Send(VoterEffect effect, VoterDriver from, IVoterHost host)
    {
        if (effect is VoterEffect.TellReplica tell)
        {
            host.Tell(tell.Partition, tell.Input);
            return;
        }

        host.Perform(effect);
        switch (effect)
        {
            case VoterEffect.ProposalEnded { ReplyTo: PartitionId partition } ended:
                host.Tell(partition, new ReplicaInput.ProposalEnded(ended.Change, ended.Outcome));
                break;
            case VoterEffect.ProposalEnded { ReplyTo: PolicyDriver policy } ended:
                host.Tell(policy, new PolicyInput.ProposalEnded(ended.Change, ended.Outcome));
                break;
            case VoterEffect.FormationRead read:
                Tell(read.State, from, host);
                break;
            case VoterEffect.StateLearned learned:
                Tell(learned.State, from, host);
                break;
            case VoterEffect.Observed seen:
                from.NotifyPolicies(PolicyInput.NodeObserved.From(seen));
                break;
        }
    }

    private static void Tell(FormationState? state, VoterDriver from, IVoterHost host)
    {
        if (state is not null)
        {
            host.Tell(new AdmissionInput.Learned(state));
            host.Tell(new RouterInput.Learned(state));
        }

        from.NotifyPolicies(new PolicyInput.StateLearned(state, host.WallNow));
    }

    public static void Send(PolicyEffect effect, PolicyDriver from, IPolicyHost host)
    {
        host.Perform(effect, from);
        switch (effect)
        {
            case PolicyEffect.Propose propose:
                host.Tell(new VoterInput.Propose(from, propose.Change, host.WallNow, host.Timeout));
                break;
            case PolicyEffect.Withdraw withdraw:
                host.Tell(new VoterInput.Withdraw(from, withdraw.Change));
                break;
        }
    }

    public static void Send(ReplicaEffect effect, PartitionId from, IReplicaHost host)
    {
        host.Perform(effect);
        switch (effect)
        {
            case ReplicaEffect.Propose propose:
                host.Tell(new VoterInput.Propose(from, propose.Change, host.WallNow, host.Timeout));
                break;
            case ReplicaEffect.Became or ReplicaEffect.ReleaseLease:
                host.Tell(VoterInput.ReplicaChanged.Instance);
                break;
        }
    }

    /// <summary>The coordinator gets no reply to a proposal: it sees the outcome in the state.</summary>
    public static void Send(SiteEffect effect, SiteDriver from, ISiteHost host)
    {
        host.Perform(effect);
        if (effect is SiteEffect.Propose propose)
            host.Tell(new VoterInput.Propose(from, propose.Change, host.WallNow, host.Timeout));
    }
}
