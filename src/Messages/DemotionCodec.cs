using Failover.Messages.Wire;

namespace Failover.Messages;

/// <summary>The two messages between the application handlers of different nodes.</summary>
internal static class DemotionCodec
{
    public static AsidePb ToWire(NodeId from, Epoch epoch) => new() { From = from.Value, Epoch = epoch.Value };

    public static Demote Asked(AsidePb wire) => new(new(wire.From), new(wire.Epoch));

    public static Demoted Done(AsidePb wire) => new(new(wire.From), new(wire.Epoch));
}
