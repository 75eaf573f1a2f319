using Failover.Core.Routing;
using Failover.Core.Store;

namespace Failover.Simulation.Clients;

/// <summary>A client's request that the node it came to brings to the primary.</summary>
/// <param name="command">Null: the key is read.</param>
internal sealed class ClientErrand(
    PartitionId partition,
    Command? command,
    string key,
    TimeSpan patience,
    Action<RoutedAnswer> answered
) : Errand(command is null or { IsRead: true } ? ErrandKind.Read : ErrandKind.Write, partition, patience)
{
    public Action<RoutedAnswer> Answered => answered;

    public ReplicaInput Request(RequestToken token) =>
        command is null ? new ReplicaInput.Read(token, key) : new ReplicaInput.Write(token, command, Stamp);
}
