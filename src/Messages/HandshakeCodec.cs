using Failover.Core.Membership;
using Failover.Messages.Wire;

namespace Failover.Messages;

internal static class HandshakeCodec
{
    public static HandshakePb ToWire(HandshakeMessage message)
    {
        var (node, handshake) = message;
        var wire = new HandshakePb
        {
            Node = ToWire(node),
            AnswerWanted = handshake.AnswerWanted,
            Voters = { handshake.From.Voters.Select(v => v.Value) },
            OldestLevel = handshake.From.SupportedLevels.Oldest.Value,
            NewestLevel = handshake.From.SupportedLevels.Newest.Value,
            IsAdmitted = handshake.From.IsAdmitted,
            Waits = handshake.From.Waits,
        };
        if (handshake.From.Formation is { } formation)
            wire.Formation = CommandCodec.ToWire(formation.Value);
        if (handshake.Rejection is { } refusal)
        {
            wire.Rejection = new() { Kind = (int)refusal.Kind, Detail = refusal.Detail };
            if (refusal.Known is { } known)
                wire.Rejection.Known = known.Value;
        }

        return wire;
    }

    /// <param name="isTrusted">See <see cref="Handshake.IsTrusted"/>.</param>
    public static HandshakeMessage FromWire(HandshakePb wire, bool isTrusted)
    {
        var node = FromWire(wire.Node);
        var peer = new PeerIdentity(node.Node, node.Incarnation, node.Address)
        {
            Formation = wire.Formation.IsEmpty ? null : new FormationId(CommandCodec.FromWire(wire.Formation)),
            Voters = [.. wire.Voters.Select(v => new NodeId(v))],
            SupportedLevels = new(new(wire.OldestLevel), new(wire.NewestLevel)),
            IsAdmitted = wire.IsAdmitted,
            Waits = wire.Waits,
        };
        return new HandshakeMessage(
            node,
            new Handshake(peer, wire.AnswerWanted)
            {
                IsTrusted = isTrusted,
                Rejection = wire.Rejection is { } rejection
                    ? new Rejection(
                        (RejectionKind)rejection.Kind,
                        rejection.Detail,
                        rejection.HasKnown ? new Incarnation(rejection.Known) : null
                    )
                    : null,
            }
        );
    }

    private static NodeInfoPb ToWire(NodeInfo node) =>
        new()
        {
            Node = node.Node.Value,
            Incarnation = node.Incarnation.Value,
            Roles = { node.Roles },
            Address = node.Address,
            Http = node.Http,
            ProbeHost = node.ProbeHost,
            ProbePort = node.ProbePort,
            Version = node.Version,
            Uid = node.Uid,
            Redis = node.Redis,
            HasSite = node.HasSite,
        };

    private static NodeInfo FromWire(NodeInfoPb wire) =>
        new(
            new(wire.Node),
            new(wire.Incarnation),
            [.. wire.Roles],
            wire.Address,
            wire.Http,
            wire.ProbeHost,
            wire.ProbePort,
            wire.Version
        )
        {
            Uid = wire.Uid,
            Redis = wire.Redis,
            HasSite = wire.HasSite,
        };
}
