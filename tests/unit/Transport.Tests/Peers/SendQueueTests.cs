namespace Failover.Transport.Tests.Peers;

public sealed class SendQueueTests
{
    [Fact]
    public void A_full_queue_refuses_whole_messages_until_the_peer_reads()
    {
        var queue = new SendQueue(maxBytes: 6);
        Assert.True(queue.TryAdd(3, [7, 8, 9]));
        Assert.Equal([3, 0, 0, 0, 7, 8, 9], queue.Peek().ToArray());
        Assert.False(queue.TryAdd(1, [5]));

        queue.Advance(5);
        Assert.True(queue.TryAdd(1, [6]));

        Assert.Equal([8, 9], queue.Peek().ToArray());
        queue.Advance(2);
        Assert.Equal([1, 0, 0, 0, 6], queue.Peek().ToArray());
        queue.Advance(5);
        Assert.True(queue.Peek().IsEmpty);
    }
}
