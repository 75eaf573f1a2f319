using Failover.Core.Store;
using Failover.Node.Feed;

namespace Failover.Fixtures;

/// <summary>Nodes that serve the partitions attached to their feeds. The first is the watcher's own.</summary>
internal sealed class FakeSources(params ChangeFeed[] feeds) : IWatchSources
{
    /// <summary>Each stream that was opened: its node and its partitions.</summary>
    public List<string> Opened { get; } = [];

    public IEnumerable<NodeId> Of(int partition) =>
        Enumerable
            .Range(0, feeds.Length)
            .Where(i => feeds[i].History[partition] is not null)
            .Select(i => new NodeId($"{i}"));

    public IAsyncEnumerable<FeedEvent> Read(NodeId node, WatchRequest request, CancellationToken cancel)
    {
        Opened.Add($"{node}:{string.Join(',', request.Partitions)}");
        var index = node.Value[0] - '0';
        if (index == 0)
            return new LocalWatch(feeds[0], request, _ => null).Read(cancel);
        return new LocalWatch(feeds[index], WatchCodec.DecodeRequest(WatchCodec.Encode(request)), _ => null)
            .Read(cancel)
            .Select(next =>
            {
                var buffer = new PackedBuffer();
                WatchCodec.Write(buffer, next);
                return WatchCodec.DecodeEvents(buffer.Take()).Single();
            });
    }
}
