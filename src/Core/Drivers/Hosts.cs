using Failover.Core.Membership;
using Failover.Core.Replication;
using Failover.Core.Routing;
using Failover.Core.Sites;
using Failover.Core.Voting;

namespace Failover.Core.Drivers;

/// <summary>
/// The world around a node's machines, be it real or simulated. A host sends, stores, wakes and answers. It
/// decides nothing.
/// </summary>
internal interface IHost
{
    /// <summary>The monotonic clock.</summary>
    Instant Now { get; }

    /// <summary>For people, in the history.</summary>
    WallTime WallNow { get; }
}

/// <summary>Where the voter's station lives.</summary>
internal interface IVoterHost : IHost
{
    /// <summary>Puts it into the inbox of one of this node's replicas.</summary>
    void Tell(PartitionId partition, ReplicaInput input);

    /// <summary>Puts it into the decider's inbox.</summary>
    void Tell(PolicyDriver policy, PolicyInput input) => policy.Tell(input);

    /// <summary>Puts it into the inbox of this node's doorkeeper.</summary>
    void Tell(AdmissionInput input) { }

    /// <summary>Puts it into the inbox of this node's router.</summary>
    void Tell(RouterInput input) { }

    void Perform(VoterEffect effect);

    /// <summary>The voter has taken a step; its effects come next.</summary>
    void Stepped(List<VoterEffect> effects) { }

    /// <summary>Tell the voter <see cref="VoterInput.DeadlineReached"/> then, or earlier.</summary>
    void WakeVoter(Instant at) { }

    /// <inheritdoc cref="Voter.MeasuredSyncTime"/>
    internal TimeSpan? SyncTime => null;

    /// <summary>
    /// The host is carrying out <see cref="VoterEffect.SaveFormation"/> in the background, and calls
    /// <see cref="VoterDriver.FormationSaved"/> when it is done.
    /// </summary>
    internal bool IsSavingFormation => false;
}

/// <summary>Where a station lives whose machine has changes of the formation's state to propose.</summary>
internal interface IProposingHost : IHost
{
    /// <summary>How long one proposal may take before it is given up and judged anew.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Puts it into the inbox of this node's voter.</summary>
    void Tell(VoterInput input);
}

/// <summary>Where a decider's station lives.</summary>
internal interface IPolicyHost : IProposingHost
{
    void Perform(PolicyEffect effect, PolicyDriver from);

    /// <summary>Tell the decider <see cref="PolicyInput.DeadlineReached"/> then, or earlier; null: only what happens can change anything.</summary>
    void Wake(PolicyDriver policy, Instant? at) { }
}

/// <summary>Where a replica's station lives.</summary>
internal interface IReplicaHost : IProposingHost
{
    void Perform(ReplicaEffect effect);

    /// <summary>The replica has taken a step; its effects come next.</summary>
    void Stepped(List<ReplicaEffect> effects) { }

    /// <summary>Tell the replica <see cref="ReplicaInput.DeadlineReached"/> then, or earlier.</summary>
    void WakeReplica(Instant at) { }

    /// <summary>For how long the disk has owed an answer.</summary>
    TimeSpan DiskSilentFor => TimeSpan.Zero;

    /// <summary>How long the log's last sync took; zero if there was none within <see cref="Detection.SyncTimes.ValidFor"/>.</summary>
    internal TimeSpan LastSyncTime => TimeSpan.Zero;
}

/// <summary>Where a doorkeeper's station lives.</summary>
internal interface IAdmissionHost : IHost
{
    void Perform(AdmissionEffect effect);

    /// <summary>The doorkeeper has taken a step; its effects come next.</summary>
    void Stepped(PeerAdmission admission) { }

    /// <summary>Tell the doorkeeper <see cref="AdmissionInput.DeadlineReached"/> then; null: only what happens can change anything.</summary>
    void WakeAdmission(Instant? at);
}

/// <summary>Where a router's station lives.</summary>
internal interface IRouterHost : IHost
{
    void Perform(RouterEffect effect);

    /// <summary>Tell the router <see cref="RouterInput.DeadlineReached"/> then; null: nothing waits.</summary>
    void WakeRouter(Instant? at);
}

/// <summary>Where the station of a site's keeper lives.</summary>
internal interface ISiteHost : IProposingHost
{
    /// <summary>How this site stands; null while its formation is not known.</summary>
    SiteReport? Report();

    void Perform(SiteEffect effect);

    /// <summary>The keeper has taken a step; its effects come next.</summary>
    void Stepped(SiteCoordinator keeper) { }

    /// <summary>Tell the keeper <see cref="SiteInput.DeadlineReached"/> then, or earlier.</summary>
    void WakeSite(Instant at) { }
}
