using System.Net;
using System.Net.Sockets;
using Failover.Client.Api;
using Microsoft.Extensions.Time.Testing;

namespace Failover.MapClient.Tests.Api;

public sealed class FormationClientTests
{
    private static readonly FakeAnswer NoPrimary = FakeAnswer.Problem(503, "no primary", "no-primary");

    private static readonly ApiRequest Operation = new(HttpMethod.Post, "/switchover");

    private readonly ClientSession _session = new();

    private ApiRequest Write => new(HttpMethod.Put, "/kv-store/v1/kv/k", "{}", _session);

    [Fact]
    public async Task A_write_goes_on_to_the_next_node_under_the_same_number_and_mark()
    {
        await using var busy = await FakeNode.StartAsync(NoPrimary);
        await using var primary = await FakeNode.StartAsync("{}");
        primary.Position = "3:97";
        using var client = new FormationClient([await FakeNode.GoneAsync(), busy.Endpoint, primary.Endpoint]);

        await client.SendAsync(Write, default);
        await client.SendAsync(Write, default);

        Assert.Equal([(_session.Id, "1", "3:41")], busy.Requests.Select(Mark));
        // The node that answered is asked first the next time.
        Assert.Equal([(_session.Id, "1", "3:41"), (_session.Id, "2", "3:97")], primary.Requests.Select(Mark));

        static (string?, string?, string?) Mark(FakeRequest request) =>
            (request["Failover-Client"], request["Failover-Request"], request["Failover-Since"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/failover")]
    [InlineData("/failover/")]
    public async Task A_node_may_be_served_below_a_path(string path)
    {
        await using var node = await FakeNode.StartAsync("{}");
        using var client = new FormationClient([new Uri(node.Endpoint, path)]);

        await client.SendAsync(new(HttpMethod.Get, "/kv-store/v1/kv/%2E%2E"), default);

        Assert.Equal($"{path.TrimEnd('/')}/kv-store/v1/kv/%2E%2E", node.TheRequest.Target);
    }

    [Fact]
    public async Task A_retry_that_knows_no_position_says_that_it_may_be_of_any_age()
    {
        var answers = new Queue<FakeAnswer>([NoPrimary, NoPrimary, "{}"]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = new FormationClient([node.Endpoint]);
        node.Position = null;

        await client.SendAsync(Write, default);

        Assert.Equal([null, "0:0", "0:0"], node.Requests.Select(request => request["Failover-Since"]));
    }

    [Fact]
    public async Task A_first_attempt_that_is_taken_for_a_forgotten_one_is_made_anew()
    {
        // Ten thousand others have written while this client had nothing to do.
        var answers = new Queue<FakeAnswer>([FakeAnswer.Problem(409, "forgotten", "session-expired"), "{}"]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = new FormationClient([node.Endpoint]);
        await client.AskAsync(node.Endpoint, "/liveness", TimeSpan.FromSeconds(30), default);
        node.Position = "9:97";

        Assert.Equal(200, (await client.SendAsync(Write, default)).Status);

        Assert.Equal(
            [("1", "3:41"), ("2", "9:97")],
            node.Requests.Select(request => (request["Failover-Request"], request["Failover-Since"]))
        );
    }

    [Fact]
    public async Task A_later_attempt_that_is_taken_for_a_forgotten_one_may_have_happened()
    {
        var answers = new Queue<FakeAnswer>([NoPrimary, FakeAnswer.Problem(409, "forgotten", "session-expired")]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = new FormationClient([node.Endpoint]);

        Assert.Equal(409, (await client.SendAsync(Write, default)).Status);
    }

    [Fact]
    public async Task A_proxy_that_has_lost_its_node_is_asked_again_for_what_may_be_repeated()
    {
        var answers = new Queue<FakeAnswer>([new(502), new(504), "{}", new(502)]);
        await using var proxy = await FakeNode.StartAsync(_ => answers.Dequeue());
        using var client = new FormationClient([proxy.Endpoint]);

        Assert.Equal(200, (await client.SendAsync(Write, default)).Status);
        Assert.Equal(502, (await client.SendAsync(Operation, default)).Status);
    }

    [Fact]
    public async Task A_connection_that_is_lost_as_soon_as_it_is_made_is_no_answer()
    {
        using var dying = new TcpListener(IPAddress.Loopback, 0);
        dying.Start();
        using var client = new FormationClient([new Uri($"http://{dying.LocalEndpoint}")]);

        // .NET tells it in several ways; one of them about every four hundredth time.
        for (var i = 0; i < 2_000; i++)
        {
            var asked = client.AskAsync(client.Endpoints[0], "/", TimeSpan.FromSeconds(30), default);
            using (var connection = await dying.AcceptSocketAsync())
                connection.LingerState = new LingerOption(true, 0);
            Assert.Null(await asked);
        }
    }

    [Fact]
    public async Task A_silent_node_costs_one_attempt()
    {
        var time = new FakeTimeProvider();
        await using var frozen = await FakeNode.StartAsync(
            async (context, _) =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                var gone = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                await using var registration = context.RequestAborted.Register(gone.SetResult);
                await gone.Task;
                return new FakeAnswer(499);
            }
        );
        await using var alive = await FakeNode.StartAsync("{}");
        using var client = new FormationClient([frozen.Endpoint, alive.Endpoint], null, time);

        var answer = await client.SendAsync(Write, default);

        Assert.Equal((200, alive.Endpoint.Port), (answer.Status, answer.Endpoint.Port));
        Assert.Equal(frozen.TheRequest["Failover-Request"], alive.TheRequest["Failover-Request"]);
    }

    [Fact]
    public async Task A_bulk_read_is_not_abandoned_after_one_short_attempt()
    {
        var time = new FakeTimeProvider();
        await using var slow = await FakeNode.StartAsync(
            (_, _) =>
            {
                time.Advance(TimeSpan.FromSeconds(4));
                return Task.FromResult(new FakeAnswer(200));
            }
        );
        await using var other = await FakeNode.StartAsync("{}");
        using var client = new FormationClient([slow.Endpoint, other.Endpoint], null, time);

        var answer = await client.SendAsync(new(HttpMethod.Get, "/state") { IsBulk = true }, default);

        Assert.Equal((200, slow.Endpoint.Port), (answer.Status, answer.Endpoint.Port));
    }

    [Fact]
    public async Task When_no_node_can_be_reached_that_is_told_at_once()
    {
        var (one, other) = (await FakeNode.GoneAsync(), await FakeNode.GoneAsync());
        // In a time that stands still, a client that waited would wait for ever.
        using var client = new FormationClient([one, other], new() { AwaitsNodes = false }, new FakeTimeProvider());

        var failure = await Assert.ThrowsAsync<MapException>(() => client.SendAsync(Write, default));

        Assert.Equal(
            $"no node responded: http://127.0.0.1:{one.Port} (Connection refused), http://127.0.0.1:{other.Port} (Connection refused)",
            failure.Message
        );
    }

    [Fact]
    public async Task When_time_runs_out_the_last_refusal_is_the_answer()
    {
        await using var node = await FakeNode.StartAsync(NoPrimary);
        using var client = new FormationClient([node.Endpoint], null, new HastyTime());

        Assert.Equal(503, (await client.SendAsync(new(HttpMethod.Get, "/state"), default)).Status);
    }

    [Fact]
    public async Task An_operation_is_not_sent_twice_when_its_outcome_is_unknown()
    {
        await using var dying = await FakeNode.StartAsync(
            (context, _) =>
            {
                context.Abort();
                return Task.FromResult(new FakeAnswer(200));
            }
        );
        await using var other = await FakeNode.StartAsync("{}");
        using var client = new FormationClient([await FakeNode.GoneAsync(), dying.Endpoint, other.Endpoint]);

        var failure = await Assert.ThrowsAsync<MapException>(() => client.SendAsync(Operation, default));

        Assert.Contains("may or may not have happened", failure.Message, StringComparison.Ordinal);
        Assert.Single(dying.Requests);
        Assert.Empty(other.Requests);
    }

    /// <summary>Six seconds pass each time somebody looks at the clock; timers take their real time.</summary>
    private sealed class HastyTime : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => _now += 6 * TimestampFrequency;
    }
}
