using System.Collections.Concurrent;
using Failover.Client.Api;

namespace Failover.Client.Tests.Api;

public sealed class EventStreamTests
{
    [Fact]
    public async Task A_node_that_closes_its_stream_is_asked_again()
    {
        var times = 0;
        await using var node = await FakeNode.StartAsync(_ =>
            $$"""
                event: role
                data: {"at":"2026-11-20T21:58:45Z","node":"app1","message":"change {{++times}}"}

                event: heartbeat
                data: {"message":"nothing new"}


                """
        );
        using var client = new FormationClient([node.Endpoint, await FakeNode.GoneAsync()]);
        using var enough = new CancellationTokenSource();
        var told = new ConcurrentQueue<string>();

        await EventStream.FollowAsync(client, Tell, enough.Token, only: "role");

        Assert.Equal(["change 1", "change 2"], told.Take(2).Select(line => line[^8..]));

        void Tell(string line)
        {
            told.Enqueue(line);
            if (told.Count == 2)
                enough.Cancel();
        }
    }

    [Fact]
    public async Task A_token_that_every_reachable_node_refuses_ends_the_streams()
    {
        await using var node = await FakeNode.StartAsync(_ => FakeAnswer.Problem(401, "unknown token", "unauthorized"));
        using var client = new FormationClient([node.Endpoint, await FakeNode.GoneAsync()]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<CommandException>(() => EventStream.FollowAsync(client, _ => { }, timeout.Token));
    }

    [Fact]
    public async Task A_line_that_cannot_be_written_ends_the_streams_of_all_nodes()
    {
        await using var node = await FakeNode.StartAsync("event: role\ndata: {}\n\n");
        using var client = new FormationClient([node.Endpoint, await FakeNode.GoneAsync()]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<IOException>(() =>
            EventStream.FollowAsync(client, _ => throw new IOException("No space left on device"), timeout.Token)
        );

        Assert.False(timeout.IsCancellationRequested);
    }
}
