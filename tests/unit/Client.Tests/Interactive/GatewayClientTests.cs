using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Failover.Client.Interactive;
using Failover.Core.Consensus;
using Failover.Core.Replication;
using Failover.Core.Store;
using Failover.Messages;

namespace Failover.Client.Tests.Interactive;

/// <summary>A cluster of one, whose desk answers what the test tells it to.</summary>
public sealed class GatewayClientTests : IAsyncLifetime
{
    private readonly ActorSystem _cluster = ActorSystem.Create(
        "failover",
        """
        akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        akka.actor {
          provider = cluster
          serializers.failover = "Failover.Messages.WireSerializer, Failover.Messages"
          serialization-bindings { "Failover.Messages.IWireMessage, Failover.Messages" = failover }
        }
        """
    );
    private readonly List<IWireMessage> _asked = [];
    private readonly Channel<FormationState> _states = Channel.CreateUnbounded<FormationState>();

    public async ValueTask InitializeAsync()
    {
        var cluster = Akka.Cluster.Cluster.Get(_cluster);
        await cluster.JoinAsync(cluster.SelfAddress);
    }

    public async ValueTask DisposeAsync() => await _cluster.Terminate();

    [Fact]
    public async Task A_lost_request_is_sent_again_and_says_that_it_may_be_of_any_age()
    {
        await using var client = Connect(request =>
            request is Request.Write && _asked.OfType<Request.Write>().Count() > 1
                ? new RequestOutcome.Written(new CommandResult.Stored(7, true), new(2))
                : null
        );
        // As in the console, which uses HTTP until it is connected.
        await _states.Reader.ReadAsync();

        var written = await client.PutAsync("k", "1", null, null, default);

        Assert.Equal((7L, 2L), (written.Version, written.Epoch));
        var writes = _asked.OfType<Request.Write>().Take(2).Select(write => write.Session!).ToArray();
        Assert.Equal(writes[0] with { Since = Core.Position.Zero }, writes[1]);
        Assert.Null(writes[0].Since);
    }

    [Fact]
    public async Task A_write_is_not_sent_again_after_its_caller_has_given_up()
    {
        using var interrupt = new CancellationTokenSource();
        await using var client = Connect(_ =>
        {
            interrupt.Cancel();
            return null;
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            client.PutAsync("k", "1", null, null, interrupt.Token)
        );

        // Each round asks for the state, and then repeats the pending request.
        await Rounds(2);
        var sent = _asked.Count;
        await Rounds(2);
        Assert.Equal(sent, _asked.Count);

        async Task Rounds(int count)
        {
            while (_states.Reader.TryRead(out _)) { }
            await _states.Reader.ReadAllAsync().Take(count).CountAsync();
        }
    }

    [Fact]
    public async Task A_switchover_waits_for_the_connection_and_is_sent_once()
    {
        await using var client = Connect(_ => new RequestOutcome.SwitchedOver(new(2), new("app2")));

        Assert.Equal("app2 is primary in epoch 2", await client.SwitchoverAsync(null, default));

        Assert.Single(_asked);
    }

    [Fact]
    public async Task A_switchover_with_a_revoked_token_is_refused_instead_of_timing_out()
    {
        var revoked = new RequestOutcome.Refused(RefusalKind.Conflict, "the token is not valid");
        await using var client = Connect(_ => revoked, stateRefusal: revoked);

        var refusal = await Assert.ThrowsAsync<CommandException>(() => client.SwitchoverAsync(null, default));

        Assert.Equal(revoked.Reason, refusal.Message);
    }

    [Fact]
    public async Task Answers_are_documents_as_over_http_and_refusals_are_told()
    {
        await using var client = Connect(request =>
            request switch
            {
                Request.Read read when read.Key == "k" => new RequestOutcome.ReadOne(
                    new StoredValue("[1]", 4, TimeSpan.FromSeconds(1.5))
                ),
                Request.Peek => new RequestOutcome.ReadOne(null),
                Request.Switchover => new RequestOutcome.Refused(RefusalKind.Conflict, "there is no node x"),
                _ => null,
            }
        );

        Assert.Equal(
            """{"key":"k","value":[1],"version":4,"ttl":1.5}""",
            $"{await client.GetAsync("k", stale: false, default)}"
        );
        Assert.Null(await client.GetAsync("k", stale: true, default));
        var refusal = await Assert.ThrowsAsync<CommandException>(() => client.SwitchoverAsync("x", default));
        Assert.Equal("there is no node x", refusal.Message);
    }

    [Fact]
    public async Task The_map_is_put_together_and_the_formations_state_is_heard_of()
    {
        await using var client = Connect(_ => null);

        Assert.Equal("""{"a":1,"b":"x"}""", $"{await client.StateAsync("standby", default)}");
        Assert.Equal(3, (await _states.Reader.ReadAsync()).Version);
    }

    private GatewayClient Connect(Func<Request, RequestOutcome?> answer, RequestOutcome? stateRefusal = null)
    {
        var desk = _cluster.ActorOf(
            Props.Create(() => new FakeGateway(_asked, answer, stateRefusal)),
            ActorNames.Gateway
        );
        ClusterClientReceptionist.Get(_cluster).RegisterService(desk);
        return new GatewayClient([$"{Akka.Cluster.Cluster.Get(_cluster).SelfAddress}"], state =>
            _states.Writer.TryWrite(state)
        );
    }

    private sealed class FakeGateway : ReceiveActor
    {
        public FakeGateway(
            List<IWireMessage> asked,
            Func<Request, RequestOutcome?> answer,
            RequestOutcome? stateRefusal
        )
        {
            Receive<Request.CopyMap>(m =>
            {
                Sender.Tell(new MapPart(m.Id, [new("b", new("\"x\"", 2))], Final: false));
                Sender.Tell(new MapPart(m.Id, [new("a", new("1", 1))], Final: true));
            });
            Receive<Request>(m =>
            {
                asked.Add(m);
                if (answer(m) is { } outcome)
                    Sender.Tell(new Response(m.Id, outcome));
            });
            Receive<RegisterEnvelope>(_ => Sender.Tell(new Response(0, stateRefusal!)), _ => stateRefusal is not null);
            Receive<RegisterEnvelope>(_ =>
                Sender.Tell(
                    new RegisterEnvelope(
                        new("app1"),
                        new RegisterMessage.Committed(
                            new(
                                new(Guid.NewGuid()),
                                3,
                                [],
                                ImmutableSortedDictionary<Core.PartitionId, View>.Empty,
                                false,
                                [],
                                []
                            )
                        )
                    )
                )
            );
        }
    }
}
