using Failover.Core.Drivers;
using Failover.Core.Memory;

namespace Failover.Node.Replication;

/// <summary>
/// The router, the replicas and the Redis connections share one thread, so they call each other directly. Only that thread
/// uses this. An entry is null while its actor is not running, and then the caller sends a message.
/// </summary>
internal sealed class LocalRoutes
{
    public DataActor?[] Replicas { get; } = new DataActor?[NodeSettings.MaxPartitions];
    public RouterDriver? Router { get; set; }

    /// <summary>Null if the actors do not run on an event loop.</summary>
    public ActorLoop? Loop { get; init; }

    /// <inheritdoc cref="Loop"/>
    public CommitNotices? Notices { get; init; }

    /// <summary>Limits what the router holds of the large values that it reads from other nodes.</summary>
    public NodeMemory? Memory { get; init; }
}
