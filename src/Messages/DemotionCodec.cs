using Failover.Messages.Wire;

namespace Failover.Messages;

/// <summary>The two messages between the application handlers of different nodes.</summary>
internal static class DemotionCodec
{
    public static DemotionPb ToWire(NodeId from, Epoch epoch) => new() { From = from.Value, Epoch = epoch.Value };

    public static Demote Asked(DemotionPb wire) => new(new(wire.From), new(wire.Epoch));

    public static Demoted Done(DemotionPb wire) => new(new(wire.From), new(wire.Epoch));
}
