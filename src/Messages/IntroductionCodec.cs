using Failover.Core.Membership;
using Failover.Messages.Wire;

namespace Failover.Messages;

internal static class IntroductionCodec
{
    public static IntroductionPb ToWire(Introduction introduction)
    {
        var (node, greeting) = introduction;
        var wire = new IntroductionPb
        {
            Node = ToWire(node),
            AnswerWanted = greeting.AnswerWanted,
            Voters = { greeting.From.Voters.Select(v => v.Value) },
            OldestLevel = greeting.From.Speaks.Oldest.Value,
            NewestLevel = greeting.From.Speaks.Newest.Value,
            TakesPart = greeting.From.TakesPart,
            Waits = greeting.From.Waits,
        };
        if (greeting.From.Formation is { } formation)
            wire.Formation = CommandCodec.ToWire(formation.Value);
        if (greeting.Objection is { } refusal)
        {
            wire.Objection = new() { Kind = (int)refusal.Kind, Detail = refusal.Detail };
            if (refusal.Known is { } known)
                wire.Objection.Known = known.Value;
        }

        return wire;
    }

    /// <param name="isTrusted">See <see cref="Greeting.IsTrusted"/>.</param>
    public static Introduction FromWire(IntroductionPb wire, bool isTrusted)
    {
        var node = FromWire(wire.Node);
        var caller = new Caller(node.Node, node.Incarnation, node.Address)
        {
            Formation = wire.Formation.IsEmpty ? null : new FormationId(CommandCodec.FromWire(wire.Formation)),
            Voters = [.. wire.Voters.Select(v => new NodeId(v))],
            Speaks = new(new(wire.OldestLevel), new(wire.NewestLevel)),
            TakesPart = wire.TakesPart,
            Waits = wire.Waits,
        };
        return new Introduction(
            node,
            new Greeting(caller, wire.AnswerWanted)
            {
                IsTrusted = isTrusted,
                Objection = wire.Objection is { } objection
                    ? new Objection(
                        (ObjectionKind)objection.Kind,
                        objection.Detail,
                        objection.HasKnown ? new Incarnation(objection.Known) : null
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
