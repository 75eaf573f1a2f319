namespace Failover.Node.Api;

/// <summary>A client's own session mark, from the <c>Failover-Client</c> and <c>Failover-Request</c> headers.</summary>
/// <param name="Since">
/// <c>Failover-Since</c>: how far each partition's log had come, for all the client knew, before it sent the request for
/// the first time; null when it does not say so, and this is the first time.
/// </param>
internal sealed record ClientStamp(string Client, long Request, IReadOnlyList<Position>? Since = null)
{
    /// <summary>A partition that the client has heard nothing of may hold the request at any place.</summary>
    public Position? SinceIn(PartitionId partition) =>
        Since is null ? null
        : partition.Value < Since.Count ? Since[partition.Value]
        : Position.Zero;
}
