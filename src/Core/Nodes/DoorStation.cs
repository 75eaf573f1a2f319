using Failover.Core.Membership;

namespace Failover.Core.Nodes;

/// <summary>A node's doorkeeper.</summary>
internal sealed class DoorStation(Doorkeeper door, IDoorHost host) : Station<DoorInput, DoorEffect>
{
    public Doorkeeper Door => door;

    protected override void Step(DoorInput input, List<DoorEffect> effects)
    {
        door.Step(input, host.Now, effects);
        host.Stepped(door);
    }

    protected override void Route(DoorEffect effect) => host.Perform(effect);

    protected override void Rest() => host.WakeDoor(door.NextDeadline);
}
