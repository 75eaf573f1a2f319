using Failover.Redis.Server;

namespace Failover.Node.Redis;

/// <summary>Delivers <see cref="SentinelEvents"/> to this node's subscribers. Thread-safe.</summary>
internal sealed class SentinelPublisher(INodeService node, string service, PubSub pubSub, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly SentinelEvents _events = new(node.Self, service);
    private readonly long _started = time.GetTimestamp();

    public void Publish()
    {
        lock (_gate)
        {
            if (node.Topology is not { } topology)
                return;
            var events = _events.Step(topology, node.HasMajority, time.GetElapsedTime(_started));
            // A standby site has no master.
            if (events is [] || node.Sites?.Describe().Following is not null)
                return;
            foreach (var (channel, message) in events)
                pubSub.Deliver(channel, message);
        }
    }
}
