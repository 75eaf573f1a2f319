using Failover.Core.Consensus;

namespace Failover.Core.Membership;

/// <summary>The processes whose messages this node accepts. Immutable.</summary>
internal sealed record AdmittedPeers
{
    /// <param name="formation">This node's formation; null if it knows none yet.</param>
    public AdmittedPeers(FormationId? formation)
    {
        Formation = formation;
        MustSign = formation is null;
    }

    public FormationId? Formation { get; private init; }

    /// <summary>The formation's level; null until its state is known.</summary>
    public ProtocolLevel? Level { get; private init; }

    /// <summary>Unsigned messages are dropped. Also true while the node knows no formation.</summary>
    public bool MustSign { get; private init; }

    public ImmutableDictionary<NodeId, PeerIdentity> ByNode { get; private init; } =
        ImmutableDictionary<NodeId, PeerIdentity>.Empty;

    private ImmutableHashSet<ProcessId> Processes { get; init; } = [];

    /// <summary>Whether the sender was admitted, has not been replaced, and does not belong to another formation.</summary>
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
