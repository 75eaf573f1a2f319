using Failover.Core.Consensus;
using Failover.Core.Leases;

namespace Failover.Core.Voting;

/// <summary>The state shared by the parts of a <see cref="Voter"/>: its view of the formation, and the time and effects of the current step.</summary>
internal sealed class VoterContext(VoterOptions options, SharedNodeStatus nodeStatus)
{
    public VoterOptions Options => options;

    public SharedNodeStatus NodeStatus => nodeStatus;

    /// <summary>Null until this node knows its formation.</summary>
    public FormationId? Formation { get; set; }

    public required VoterConfiguration Voters { get; set; }

    /// <inheritdoc cref="Voter.State"/>
    public FormationState? State { get; set; }

    /// <inheritdoc cref="Voter.IsRead"/>
    public bool IsRead { get; set; }

    /// <summary>The lease terms that this node's heartbeats ask for.</summary>
    public LeaseTerms Terms { get; set; }

    public Instant Now { get; private set; }

    public ICollection<VoterEffect> Effects { get; private set; } = [];

    public void BeginStep(Instant now, ICollection<VoterEffect> effects) => (Now, Effects) = (now, effects);
}
