using Failover.Bench.SideBySide.Workloads;

namespace Failover.SideBySide.Tests;

public sealed class ReplyCounterTests
{
    [Fact]
    public void A_batch_is_complete_only_with_its_last_byte()
    {
        var replies = "+OK\r\n*2\r\n:1\r\n$-1\r\n*-1\r\n$4\r\n\r\n-x\r\n"u8;
        var counter = new ReplyCounter(4);

        for (var length = 0; length <= replies.Length; length++)
            Assert.Equal(length == replies.Length, counter.IsComplete(replies[..length]));
    }

    [Fact]
    public void An_error_inside_a_transaction_fails_the_run() =>
        Assert.Throws<InvalidOperationException>(() => new ReplyCounter(1).IsComplete("*1\r\n-ERR no\r\n"u8));
}
