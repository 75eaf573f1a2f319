using Failover.Redis.Server;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Redis.Tests.Server;

public sealed class PeerSubscriptionsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PeerSubscriptions _sender;
    private PeerSubscriptions _receiver;

    /// <summary>The updates that still arrive.</summary>
    private int _deliveries = int.MaxValue;

    public PeerSubscriptionsTests()
    {
        _receiver = new(() => [], _time);
        _sender = new(() => [update => Task.FromResult(_deliveries-- > 0 ? _receiver.Receive(update) : null)], _time);
    }

    [Fact]
    public async Task Channels_and_patterns_are_counted_once_they_are_shared()
    {
        _sender.Set(new("news", IsPattern: false), 2);
        _sender.Set(new("n*", IsPattern: true), 1);
        await _sender.Share();
        Assert.Equal((3, 1, 0), (_receiver.Count("news"), _receiver.Count("now"), _receiver.Count("old")));

        _sender.Set(new("news", IsPattern: false), 0);
        await _sender.Share();
        Assert.Equal(1, _receiver.Count("news"));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(99, true)]
    public async Task A_node_that_has_missed_updates_or_restarted_gets_the_whole_table(int deliveries, bool restarts)
    {
        await _sender.Share();
        for (var i = 0; i < 500; i++)
            _sender.Set(new($"c{i}", IsPattern: false), 1);
        _deliveries = deliveries;
        await _sender.Share();

        (_deliveries, _receiver) = (int.MaxValue, restarts ? new(() => [], _time) : _receiver);
        await _sender.Share();

        Assert.Equal(500, Enumerable.Range(0, 500).Sum(i => _receiver.Count($"c{i}")));
    }

    [Fact]
    public async Task A_silent_node_is_forgotten()
    {
        _sender.Set(new("news", IsPattern: false), 1);
        await _sender.Share();
        _receiver.Refresh();
        Assert.Equal(1, _receiver.Count("news"));

        _time.Advance(4 * PeerSubscriptions.RefreshEvery);
        _receiver.Refresh();

        Assert.Equal(0, _receiver.Count("news"));
    }
}
