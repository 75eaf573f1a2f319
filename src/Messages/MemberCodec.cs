using Failover.Core;
using Failover.Core.Consensus;
using Failover.Messages.Wire;

namespace Failover.Messages;

internal static class MemberCodec
{
    public static MemberPb ToWire(NodeId node, MemberRecord member) =>
        new()
        {
            Node = node.Value,
            Stage = (int)member.Stage,
            Zone = member.Zone,
            HasData = member.HasData,
            MayMonitor = member.MayMonitor,
        };

    public static MemberRecord FromWire(MemberPb wire) =>
        new((MemberStage)wire.Stage, wire.Zone, wire.HasData, wire.MayMonitor);

    public static NodeProfilePb? ToWire(NodeProfile? profile)
    {
        if (profile is null)
            return null;
        var wire = new NodeProfilePb
        {
            Zone = profile.Zone,
            HasData = profile.HasData,
            MayMonitor = profile.MayMonitor,
            MinInSync = profile.MinInSync,
            AwaitsAdd = profile.AwaitsAdd,
        };
        if (profile.Copies is { } copies)
            wire.Copies = copies;
        return wire;
    }

    public static NodeProfile? FromWire(NodeProfilePb? wire) =>
        wire is null
            ? null
            : new(wire.Zone, wire.HasData, wire.MayMonitor)
            {
                Copies = wire.HasCopies ? wire.Copies : null,
                MinInSync = wire.MinInSync,
                AwaitsAdd = wire.AwaitsAdd,
            };
}
