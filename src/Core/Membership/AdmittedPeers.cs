using Failover.Core.Consensus;

namespace Failover.Core.Membership;

/// <summary>The processes that a node listens to. Immutable; any thread reads.</summary>
internal sealed record AdmittedPeers
{
    /// <param name="formation">The node's own; null before it has heard of one.</param>
    public AdmittedPeers(FormationId? formation)
    {
        Formation = formation;
        MustSign = formation is null;
    }

    public FormationId? Formation { get; private init; }

    /// <summary>The formation's level; null until its state is known.</summary>
    public ProtocolLevel? Level { get; private init; }

    /// <summary>Nobody is heard who does not sign. A node that knows no formation yet trusts nobody else, either.</summary>
    public bool MustSign { get; private init; }

    public ImmutableDictionary<NodeId, PeerIdentity> ByNode { get; private init; } =
        ImmutableDictionary<NodeId, PeerIdentity>.Empty;

    private ImmutableHashSet<ProcessId> Processes { get; init; } = [];

    /// <summary>Whether a message of this process counts: it was met, has not been replaced, and belongs to the same formation.</summary>
    public bool Accepts(Sender sender) =>
        Mutant.HearAnyone
        || (
            Processes.Contains(sender.Process)
            && (sender.Formation is not { } theirs || Formation is not { } ours || theirs == ours)
        );

    public AdmittedPeers With(PeerIdentity peer) => With(ByNode.SetItem(peer.Node, peer));

    internal AdmittedPeers Without(NodeId node) => With(ByNode.Remove(node));

    private AdmittedPeers With(ImmutableDictionary<NodeId, PeerIdentity> peers) =>
        this with
        {
            ByNode = peers,
            Processes = [.. peers.Values.Select(g => g.Process)],
        };

    public AdmittedPeers In(FormationState state) =>
        this with
        {
            Formation = state.Formation,
            Level = state.Level,
            MustSign = state.IsSigned,
        };
}
