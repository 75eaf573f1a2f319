using Failover.Node.Feed;

namespace Failover.Node.Tests.Feed;

/// <summary>Reads a watch's events as short texts.</summary>
internal sealed class WatchConsumer(
    IWatchSources sources,
    TimeProvider time,
    KeyFilter filter,
    string? after,
    int partitions
)
{
    public static readonly TimeSpan Heartbeat = TimeSpan.FromHours(1);

    private readonly IAsyncEnumerator<FeedEvent> _events = new Watcher(sources, time, filter, default, partitions)
        .Read(FeedPosition.Parse(after ?? ""), Heartbeat, default)
        .GetAsyncEnumerator();

    public WatchConsumer(ChangeFeed feed, KeyFilter filter, string? after = null, int partitions = 1)
        : this(new FakeSources(feed), feed.Time, filter, after, partitions) { }

    public string? Id => _events.Current.Id;

    public async Task Expect(params string[] events)
    {
        foreach (var expected in events)
            Assert.Equal(expected, await Next());
    }

    /// <summary>Skips heartbeats.</summary>
    public async Task<string> NextChange() =>
        await Next() is var next && next != "Progress" ? next : await NextChange();

    public async Task<string> Next()
    {
        Assert.True(await _events.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        return _events.Current switch
        {
            FeedEvent.Change change => change.Expired
                ? $"{change.Key} expired"
                : $"{change.Key}={change.Value?.ToJson()}",
            FeedEvent.Gap gap => gap.Reason,
            var notice => notice.GetType().Name,
        };
    }
}
