using System.Text.Json;

namespace Failover.Node;

/// <summary>Options of an embedded node's <see cref="IReplicatedMap"/>. Set them with <c>services.Configure</c>.</summary>
public sealed class ReplicatedMapOptions
{
    /// <inheritdoc cref="Client.FailoverClientOptions.JsonOptions"/>
    public JsonSerializerOptions? JsonOptions { get; set; }
}
