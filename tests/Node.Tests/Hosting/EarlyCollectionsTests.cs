using Failover.Node.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class EarlyCollectionsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly EarlyCollections _collections;
    private long _lastBackground;
    private int _requests;

    public EarlyCollectionsTests() => _collections = new(_time, () => _lastBackground, () => _requests++);

    [Fact]
    public void The_first_collection_is_requested_early_because_no_background_thread_exists_yet() =>
        Assert.True(RequestsAfter(seconds: 0));

    [Fact]
    public void Requests_pause_after_a_background_collection_and_resume_before_its_thread_exits()
    {
        foreach (var index in new[] { 5, 9 })
        {
            _lastBackground = index;

            Assert.False(RequestsAfter(seconds: 1));
            Assert.False(RequestsAfter(seconds: 15));
            Assert.True(RequestsAfter(seconds: 3));
            Assert.True(RequestsAfter(seconds: 600));
        }
    }

    private bool RequestsAfter(int seconds)
    {
        var before = _requests;
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _collections.Check();
        return _requests > before;
    }
}
