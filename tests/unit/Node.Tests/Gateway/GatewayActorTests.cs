using Akka.Actor;
using Failover.Core.Consensus;
using Failover.Core.Store;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Gateway;
using Failover.Node.Http;
using Failover.Node.Tests.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Failover.Node.Tests.Gateway;

public sealed class GatewayActorTests()
    : Akka.TestKit.Xunit.TestKit(
        """
        akka { actor.provider = cluster, loglevel = WARNING }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """
    )
{
    private readonly FakeService _service = new();

    [Fact]
    public void A_write_goes_to_the_service_under_the_clients_own_mark()
    {
        var desk = Start();
        var put = new Command.Put("k", "1");
        var first = new SessionStamp("c", 7, CompletedBelow: 0);

        desk.Tell(new Request.Write(1, default, put, first));
        Assert.Equal(
            new Response(1, new RequestOutcome.Written(new CommandResult.Stored(1, true), new(3))),
            ExpectMsg<Response>()
        );
        Assert.Equal(
            (put, "c", 7L, null),
            (
                _service.LastCommand,
                _service.LastSession!.Client,
                _service.LastSession.Request,
                _service.LastSession.Since
            )
        );

        desk.Tell(new Request.Write(1, default, put, first with { Since = Position.Zero }));
        ExpectMsg<Response>();
        Assert.Equal(Position.Zero, _service.LastSession!.SinceIn(default));
    }

    [Theory]
    [InlineData(0, 1, 1, "the key is empty")]
    [InlineData(1025, 1, 1, "the key is longer than 1024 bytes (failover.limits.key)")]
    [InlineData(1, (1 << 20) + 1, 1, "the value of k is larger than 1048576 bytes (failover.limits.value)")]
    [InlineData(1, 1, 1001, "the update has more than 1000 entries (failover.limits.update-entries)")]
    public void A_write_that_no_backup_could_restore_is_refused(
        int keyBytes,
        int valueBytes,
        int entries,
        string reason
    )
    {
        var entry = KeyValuePair.Create<Bytes, Bytes>(new string('k', keyBytes), new string('1', valueBytes));
        Command write =
            entries == 1
                ? new Command.Put(entry.Key, entry.Value)
                : new Command.Update([.. Enumerable.Repeat(entry, entries)]);

        Start().Tell(new Request.Write(1, default, write, null));

        Assert.Equal(new Response(1, new RequestOutcome.Refused(RefusalKind.Conflict, reason)), ExpectMsg<Response>());
        Assert.Null(_service.LastCommand);
    }

    [Fact]
    public void A_message_cannot_name_a_key_with_an_unpaired_surrogate() =>
        Assert.ThrowsAny<ArgumentException>(() => new Command.Put("a\ud800", "1"));

    [Fact]
    public void A_refusal_and_a_failure_are_answers_too()
    {
        var desk = Start();

        _service.Refusal = new(RefusalReason.NoPrimary, "no primary");
        desk.Tell(new Request.Read(1, default, "k"));
        Assert.Equal(
            new Response(1, new RequestOutcome.Refused(RefusalKind.Conflict, "no primary")),
            ExpectMsg<Response>()
        );

        _service.Failure = new InvalidOperationException("broken");
        desk.Tell(new Request.Read(2, default, "k"));
        Assert.Equal(
            new Response(2, new RequestOutcome.Refused(RefusalKind.Conflict, "broken")),
            ExpectMsg<Response>()
        );
    }

    [Fact]
    public void A_map_comes_in_parts_that_the_network_can_carry()
    {
        _service.Put("a", "1");
        _service.Put("b", "2");

        Start().Tell(new Request.CopyMap(5, default) { Replica = "standby" });

        var parts = ReceiveN(3).Cast<MapPart>().ToArray();
        Assert.Equal(["a", "b"], parts.SelectMany(part => part.Entries).Select(entry => entry.Key).Order());
        Assert.Equal([false, false, true], parts.Select(part => part.Final));
        Assert.Equal("standby", _service.LastReplica);
    }

    [Fact]
    public void A_client_that_wants_the_state_hears_of_every_change()
    {
        var desk = Start();
        desk.Tell(new RegisterEnvelope(new("console"), RegisterMessage.StateRequest.Instance));
        var state = new FormationState(
            new(Guid.NewGuid()),
            2,
            [],
            ImmutableSortedDictionary<PartitionId, View>.Empty,
            false,
            [],
            []
        );
        desk.Tell(new StateLearned(state));

        Assert.Equal(new RegisterMessage.Committed(state), ExpectMsg<RegisterEnvelope>().Message);
    }

    [Fact]
    public void The_state_is_refused_without_a_valid_token()
    {
        using var saved = new SavedTokens();
        var settings = SettingsTests.Read($"failover.http.token-file = \"{saved.Path}\"");
        using var tokens = new AccessTokens(settings, saved.Time, NullLogger<AccessTokens>.Instance);
        var desk = Sys.ActorOf(GatewayActor.Props(_service, settings.Http.Checked, tokens));

        desk.Tell(new RegisterEnvelope(new("console"), RegisterMessage.StateRequest.Instance) { Token = "revoked" });

        var refusal = new RequestOutcome.Refused(
            RefusalKind.Conflict,
            "the formation requires a valid token; set FAILOVER_TOKEN"
        );
        Assert.Equal(new Response(0, refusal), ExpectMsg<Response>());
    }

    [Theory]
    [InlineData("", false, false, false)]
    [InlineData(SavedTokens.Read, true, false, false)]
    [InlineData(SavedTokens.Write, true, true, false)]
    [InlineData(SavedTokens.Admin, true, true, true)]
    public void Each_request_needs_its_role(string token, bool reads, bool writes, bool operates)
    {
        using var saved = new SavedTokens();
        var settings = SettingsTests.Read($"failover.http.token-file = \"{saved.Path}\"");
        using var tokens = new AccessTokens(settings, saved.Time, NullLogger<AccessTokens>.Instance);
        var desk = Sys.ActorOf(GatewayActor.Props(_service, SettingsTests.Read().Http.Checked, tokens));

        Assert.Equal(reads, IsAdmitted(new Request.Read(1, default, "k")));
        Assert.Equal(writes, IsAdmitted(new Request.Write(2, default, new Command.Put("k", "1"), null)));
        Assert.Equal(writes, _service.LastCommand is not null);
        Assert.Equal(
            operates,
            IsAdmitted(new Request.Write(4, default, new Command.Delete("application-in-sync"), null))
        );
        Assert.Equal(operates, IsAdmitted(new Request.Switchover(3, default, null, "")));
        Assert.Equal(operates ? "alice at the console" : null, _service.LastOperator);

        bool IsAdmitted(Request request)
        {
            desk.Tell(RequestPart.Joined(RequestPart.Whole(request with { Token = token })));
            return ExpectMsg<Response>().Outcome is not RequestOutcome.Refused refused
                || !refused.Reason.Contains("token", StringComparison.Ordinal);
        }
    }

    private IActorRef Start() => Sys.ActorOf(GatewayActor.Props(_service, SettingsTests.Read().Http.Checked));
}
