using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Routing;
using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>The real or simulated environment of a node's state machines. It provides I/O and timers, and decides nothing.</summary>
internal interface IHost
{
    /// <summary>The monotonic clock.</summary>
    Instant Now { get; }

    /// <summary>Recorded in the history, for display.</summary>
    WallTime WallNow { get; }
}

internal interface IVoterHost : IHost
{
    /// <summary>Queues the input for one of this node's replicas.</summary>
    void Tell(PartitionId partition, ReplicaInput input);

    void Tell(PolicyDriver policy, PolicyInput input) => policy.Tell(input);

    void Tell(AdmissionInput input) { }

    void Tell(RouterInput input) { }

    void Perform(VoterEffect effect);

    /// <summary>Called after each step, before its effects are dispatched.</summary>
    void Stepped(List<VoterEffect> effects) { }

    /// <summary>Deliver <see cref="VoterInput.DeadlineReached"/> at that time or earlier.</summary>
    void WakeVoter(Instant at) { }

    /// <inheritdoc cref="Voter.MeasuredSyncTime"/>
    internal TimeSpan? SyncTime => null;

    /// <summary>
    /// The host is executing <see cref="VoterEffect.SaveFormation"/> in the background, and calls
    /// <see cref="VoterDriver.FormationSaved"/> when it is done.
    /// </summary>
    internal bool IsSavingFormation => false;
}

/// <summary>The host of a state machine that proposes changes to the formation state.</summary>
internal interface IProposingHost : IHost
{
    /// <summary>How long a proposal may take before it is abandoned and reconsidered.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Queues the input for this node's voter.</summary>
    void Tell(VoterInput input);
}

internal interface IPolicyHost : IProposingHost
{
    void Perform(PolicyEffect effect, PolicyDriver from);

    /// <summary>Deliver <see cref="PolicyInput.DeadlineReached"/> at that time or earlier; null if no timer is needed.</summary>
    void Wake(PolicyDriver policy, Instant? at) { }
}

internal interface IReplicaHost : IProposingHost
{
    void Perform(ReplicaEffect effect);

    /// <summary>Called after each step, before its effects are dispatched.</summary>
    void Stepped(List<ReplicaEffect> effects) { }

    /// <summary>Deliver <see cref="ReplicaInput.DeadlineReached"/> at that time or earlier.</summary>
    void WakeReplica(Instant at) { }

    /// <summary>How long the pending disk operation has been running.</summary>
    TimeSpan DiskSilentFor => TimeSpan.Zero;

    /// <summary>How long the log's last sync took; zero if there was none within <see cref="Detection.SyncTimes.ValidFor"/>.</summary>
    internal TimeSpan LastSyncTime => TimeSpan.Zero;
}

internal interface IAdmissionHost : IHost
{
    void Perform(AdmissionEffect effect);

    /// <summary>Called after each step, before its effects are dispatched.</summary>
    void Stepped(PeerAdmission admission) { }

    /// <summary>Deliver <see cref="AdmissionInput.DeadlineReached"/> at that time; null if no timer is needed.</summary>
    void WakeAdmission(Instant? at);
}

internal interface IRouterHost : IHost
{
    void Perform(RouterEffect effect);

    /// <summary>Deliver <see cref="RouterInput.DeadlineReached"/> at that time; null if no timer is needed.</summary>
    void WakeRouter(Instant? at);
}

internal interface ISiteHost : IProposingHost
{
    /// <summary>This site's status; null while its formation is unknown.</summary>
    SiteReport? Report();

    void Perform(SiteEffect effect);

    /// <summary>Called after each step, before its effects are dispatched.</summary>
    void Stepped(SiteCoordinator coordinator) { }

    /// <summary>Deliver <see cref="SiteInput.DeadlineReached"/> at that time or earlier.</summary>
    void WakeSite(Instant at) { }
}
