namespace Failover.Node.Api;

/// <summary>A client-supplied session stamp, from the <c>Failover-Client</c> and <c>Failover-Request</c> headers.</summary>
/// <param name="Since">
/// <c>Failover-Since</c>: each partition's log position, as the client knew it before its first attempt. Null if the header is absent,
/// which marks the first attempt.
/// </param>
internal sealed record ClientStamp(string Client, long Request, IReadOnlyList<Position>? Since = null)
{
    /// <summary>If the client knew no position for the partition, the request may be anywhere in its log.</summary>
    public Position? SinceIn(PartitionId partition) =>
        Since is null ? null
        : partition.Value < Since.Count ? Since[partition.Value]
        : Position.Zero;
}
