namespace Failover.Node.Feed;

/// <summary>The share of a watch that one node serves from its own replicas.</summary>
/// <param name="After">A bookmark for each of the partitions; null to start with a listing.</param>
internal sealed record WatchRequest(KeyFilter Filter, int[] Partitions, Bookmark[]? After, TimeSpan Heartbeat);

/// <summary>The nodes from which a watch can read. Thread-safe.</summary>
internal interface IWatchSources
{
    /// <summary>The nodes that can serve a partition now, the best first.</summary>
    IEnumerable<NodeId> Of(int partition);

    /// <inheritdoc cref="LocalWatch.Read"/>
    IAsyncEnumerable<FeedEvent> Read(NodeId node, WatchRequest request, CancellationToken cancel);
}
