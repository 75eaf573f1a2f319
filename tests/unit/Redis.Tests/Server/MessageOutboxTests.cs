using System.Threading.Channels;
using Failover.Redis.Server;

namespace Failover.Redis.Tests.Server;

public sealed class MessageOutboxTests
{
    [Fact]
    public async Task A_publisher_waits_until_the_other_nodes_have_caught_up_and_they_get_each_message_in_order()
    {
        const int Messages = 200;
        using var server = new TestServer();
        var (sent, caughtUp) = (Channel.CreateUnbounded<byte[]>(), new TaskCompletionSource<byte[][]?>());
        server.PubSub.Others = () => [_ => caughtUp.Task];
        server.PubSub.Outbox.Send = batch => batch.ForEach(message => sent.Writer.TryWrite(message));
        var text = new string('x', 32 << 10);
        var replies = Task.Run(() =>
            server.Run(string.Join('|', Enumerable.Range(0, Messages).Select(i => $"PUBLISH {i} {text}")))
        );

        var fitting = MessageOutbox.MaxUnconfirmedBytes / text.Length;
        for (var i = 0; i < Messages; i++)
        {
            if (i == fitting)
            {
                server.Loop.Run(() => Assert.False(server.PubSub.Outbox.Room.IsCompleted));
                Assert.Equal(0, sent.Reader.Count);
                caughtUp.SetResult([]);
            }

            Assert.Equal(($"{i}", text), MessageOutbox.Unpack(await sent.Reader.ReadAsync()));
        }

        Assert.Equal(Messages, (await replies.WaitAsync(TimeSpan.FromSeconds(20))).Split('|').Count(":0".Equals));
    }
}
